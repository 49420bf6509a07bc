#include "prod/cmd/mesos/local_files.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/definitions/app_files.h"
#include "core/cli/setup/encoding.h"
#include "core/cli/table.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

class SourceReader {
 public:
  // Follows `path` if it is a link. Links below it stay links.
  absl::StatusOr<volumes::Archive> Read(const fs::path& path) && {
    RETURN_IF_ERROR(Add(path, ""));
    return std::move(archive_);
  }

 private:
  using Type = volumes::FileEntry::Type;

  static absl::Status Error(const fs::path& path, absl::string_view cause) {
    return absl::InvalidArgumentError(absl::StrCat(path.string(), ": ", cause));
  }

  absl::Status Add(const fs::path& path, const std::string& name) {
    std::error_code error;
    const fs::file_status status = name.empty()
                                       ? fs::status(path, error)
                                       : fs::symlink_status(path, error);
    const size_t size =
        fs::is_regular_file(status) ? fs::file_size(path, error) : 0;
    const std::string target =
        fs::is_symlink(status) ? fs::read_symlink(path, error).string() : "";
    if (error) return Error(path, error.message());
    if (!cli::DecodeUtf8(absl::StrCat("./", name, "/", target)).ok())
      return Error(path, "the name is not in UTF-8; rename it");
    bytes_ += size;
    if (bytes_ > volumes::kMaxFileBytes ||
        archive_.size() == volumes::kMaxFileEntries) {
      return Error(path,
                   "a source may have at most 8 MiB in 4,096 files and "
                   "directories; put more into the image, or use 'fetch'");
    }
    volumes::FileEntry& entry = archive_[name];
    // Checkouts with the umasks 002 and 022 must give the same digest.
    entry.mode = static_cast<uint32_t>(status.permissions()) & 0755;
    if (fs::is_symlink(status)) {
      entry = {.type = Type::kLink, .data = target};
      return absl::OkStatus();
    }
    if (fs::is_directory(status)) {
      entry.type = Type::kDirectory;
      return AddChildren(path, name);
    }
    if (!fs::is_regular_file(status))
      return Error(path, "only files, directories and links can be uploaded");
    std::ifstream file(path, std::ios::binary);
    if (!file) return Error(path, std::strerror(errno));
    entry.data.resize(size);
    if (!file.read(entry.data.data(), static_cast<std::streamsize>(size)) ||
        file.peek() != EOF)
      return Error(path, "it has changed or failed while it was read");
    return absl::OkStatus();
  }

  absl::Status AddChildren(const fs::path& path, const fs::path& name) {
    std::error_code error;
    for (fs::directory_iterator child(path, error), end; !error && child != end;
         child.increment(error)) {
      const fs::path own = child->path().filename();
      if (own != ".git")
        RETURN_IF_ERROR(Add(child->path(), (name / own).string()));
    }
    return error ? Error(path, error.message()) : absl::OkStatus();
  }

  volumes::Archive archive_;
  size_t bytes_ = 0;
};

fs::path PathOfSource(const cli::Definition& definition,
                      const std::string& source) {
  return fs::path(definition.file).parent_path() / source;
}

void WarnOfEnvFiles(Session& session, const fs::path& source,
                    const volumes::Archive& archive) {
  for (const auto& [name, entry] : archive) {
    if (fs::path(name).filename() != ".env") continue;
    session.Progress(absl::StrCat(
        "warning: ",
        cli::Printable((source / name).lexically_normal().string()),
        " is uploaded unencrypted, for all who can read the app; keep "
        "passwords in secrets"));
  }
}

// Ends in a slash. Empty if the path does not exist.
std::string RealPrefix(const fs::path& path) {
  std::error_code error;
  return (fs::canonical(path, error) / "").string();
}

}  // namespace

std::shared_ptr<const std::map<std::string, std::string>> PackLocalFiles(
    Session& session, std::vector<cli::Definition>& definitions) {
  auto uploads = std::make_shared<std::map<std::string, std::string>>();
  for (cli::Definition& definition : definitions) {
    const absl::Status packed = cli::PackFiles(
        definition,
        [&](const std::string& source) {
          const fs::path path = PathOfSource(definition, source);
          absl::StatusOr<volumes::Archive> archive = SourceReader().Read(path);
          if (archive.ok()) WarnOfEnvFiles(session, path, *archive);
          return archive;
        },
        *uploads);
    if (!packed.ok())
      session.Fail(absl::StrCat(definition.file, ": ", packed.message()));
  }
  return uploads;
}

void RemoveUploadedPaths(std::vector<cli::Definition> definitions,
                         std::vector<std::string>& paths) {
  for (cli::Definition& definition : definitions) {
    const auto remove = [&](const std::string& source) {
      const std::string prefix = RealPrefix(PathOfSource(definition, source));
      // A source that holds its own definition may hold other ones too.
      if (!RealPrefix(definition.file).starts_with(prefix)) {
        std::erase_if(paths, [&](const std::string& path) {
          return RealPrefix(path).starts_with(prefix);
        });
      }
      return volumes::Archive{{"", volumes::FileEntry()}};
    };
    std::map<std::string, std::string> unused;
    // PackLocalFiles reports the error.
    cli::PackFiles(definition, remove, unused).IgnoreError();
  }
}

}  // namespace quorate::prod
