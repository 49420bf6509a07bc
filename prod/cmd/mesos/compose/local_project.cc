#include "prod/cmd/mesos/compose/local_project.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/compose/encoding.h"
#include "core/definitions/compose/names.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

namespace compose = cli::compose;
namespace fs = std::filesystem;

namespace {

class SourceReader {
 public:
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

// A follower's variables stand for the project's .env, also behind a link. They
// are not in the checkout, where they would change a build's context.
std::string WithSourceVariables(const std::string& path) {
  constexpr int kMaxLinks = 40;
  const char* replaced = std::getenv("QUORATE_SOURCE_ENV_FILE");
  const char* variables = std::getenv("QUORATE_SOURCE_VARIABLES");
  if (replaced == nullptr || variables == nullptr) return path;
  std::error_code error;
  fs::path file = fs::absolute(path, error);
  for (int links = 0; !error && links < kMaxLinks; ++links) {
    const fs::path directory = fs::canonical(file.parent_path(), error);
    if (directory / file.filename() == replaced) return variables;
    file = directory / fs::read_symlink(file, error);
  }
  return path;
}

// A follower deploys a team's files on a host that is not the team's.
absl::Status CheckIsInSource(const std::string& path) {
  const char* root = std::getenv("QUORATE_SOURCE_ROOT");
  if (root == nullptr) return absl::OkStatus();
  std::error_code error;
  if (const char* variables = std::getenv("QUORATE_SOURCE_VARIABLES");
      variables != nullptr &&
      fs::equivalent(WithSourceVariables(path), variables, error))
    return absl::OkStatus();
  const std::string real =
      fs::weakly_canonical(fs::absolute(path, error), error);
  if (!error && (real + "/").starts_with(absl::StrCat(root, "/")))
    return absl::OkStatus();
  return absl::PermissionDeniedError("it is outside the repository");
}

}  // namespace

// What cannot be examined counts as content, so that reading it reports why.
LocalFiles::Kind LocalFiles::KindOf(const std::string& path) const {
  if (WithSourceVariables(path) != path) return Kind::kFile;
  if (!CheckIsInSource(path).ok()) return Kind::kMissing;
  std::error_code error;
  if (fs::symlink_status(path, error).type() == fs::file_type::not_found)
    return Kind::kMissing;
  if (!fs::is_directory(path, error)) return Kind::kFile;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    if (!compose::IsOneOf(entry->path().filename().string(),
                          {".gitkeep", ".keep", ".gitignore", ".DS_Store"}))
      return Kind::kDirectory;
  }
  return error ? Kind::kDirectory : Kind::kEmptyDirectory;
}

// Pack reports what cannot be examined.
std::vector<LocalFiles::Access> LocalFiles::AccessOf(
    const std::string& path) const {
  struct stat info = {};
  if (stat(WithSourceVariables(path).c_str(), &info) != 0) return {};
  std::vector<Access> all;
  const auto add = [&](const std::string& name) {
    all.push_back(
        {info.st_mode & 0777, info.st_uid, info.st_gid, name,
         S_ISREG(info.st_mode) ? static_cast<uint64_t>(info.st_size) : 0});
  };
  add("");
  std::error_code error;
  for (fs::recursive_directory_iterator entry(path, error), end;
       !error && entry != end && all.size() <= volumes::kMaxFileEntries;
       entry.increment(error)) {
    if (entry->path().filename() == ".git") {
      entry.disable_recursion_pending();
    } else if (lstat(entry->path().c_str(), &info) == 0) {
      add(entry->path().lexically_relative(path));
    }
  }
  return all;
}

absl::StatusOr<std::string> LocalFiles::Read(const std::string& path) const {
  return ReadUpTo(path, compose::kMaxComposeFileBytes + 1);
}

absl::StatusOr<std::string> LocalFiles::ReadUpTo(
    const std::optional<std::string>& path, size_t limit) const {
  if (path) RETURN_IF_ERROR(CheckIsInSource(*path));
  const auto failure = [] {
    return absl::Status(errno == ENOENT ? absl::StatusCode::kNotFound
                                        : absl::StatusCode::kUnknown,
                        std::strerror(errno));
  };
  const UniqueFd file(
      path ? open(WithSourceVariables(*path).c_str(), O_RDONLY | O_CLOEXEC)
           : dup(STDIN_FILENO));
  if (!file) return failure();
  std::string bytes;
  char buffer[1 << 16];
  while (bytes.size() < limit) {
    const size_t wanted = std::min(sizeof(buffer), limit - bytes.size());
    const ssize_t size =
        Retry([&] { return read(file.get(), buffer, wanted); });
    if (size < 0) return failure();
    if (size == 0) break;
    bytes.append(buffer, size);
  }
  return bytes;
}

bool LocalFiles::IsRegularFile(const std::string& path) const {
  std::error_code error;
  return fs::is_regular_file(WithSourceVariables(path), error);
}

absl::StatusOr<std::vector<std::string>> LocalFiles::List(
    const std::string& directory) const {
  std::error_code error;
  std::vector<std::string> paths;
  for (fs::recursive_directory_iterator entry(directory, error), end;
       !error && entry != end; entry.increment(error)) {
    if (entry->path().filename().string().starts_with(".")) {
      entry.disable_recursion_pending();
    } else {
      paths.push_back(entry->path().string());
    }
  }
  if (error) return ErrnoStatus(error.value(), directory);
  return paths;
}

absl::StatusOr<volumes::Archive> LocalFiles::Pack(
    const std::string& path) const {
  RETURN_IF_ERROR(CheckIsInSource(path));
  return SourceReader().Read(WithSourceVariables(path));
}

std::string LocalFiles::RealPrefix(const std::string& path) const {
  std::error_code error;
  return (fs::canonical(path, error) / "").string();
}

absl::StatusOr<compose::LoadOptions> ProcessLoadOptions() {
  std::error_code error;
  compose::LoadOptions options = {.working_directory =
                                      fs::current_path(error).string()};
  if (error)
    return ErrnoStatus(error.value(), "cannot find the working directory");
  for (char** entry = environ; *entry != nullptr; ++entry)
    options.environment.insert(compose::Cut(*entry, "="));
  // Through a link such as `current`, a project keeps its name, as in Compose.
  std::string& logical = options.environment["PWD"];
  if (logical.starts_with('/') && fs::equivalent(logical, ".", error))
    options.working_directory = compose::AbsolutePath("/", logical);
  logical = options.working_directory;
  return options;
}

}  // namespace quorate::prod
