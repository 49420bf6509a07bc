#include "core/cli/commands/local_files.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/deploy/app_files.h"

namespace quorate::cli::commands {
namespace {

namespace fs = std::filesystem;

fs::path PathOfSource(const Definition& definition, const std::string& source) {
  return fs::path(definition.file).parent_path() / source;
}

void WarnOfEnvFiles(Session& session, const fs::path& source,
                    const volumes::Archive& archive) {
  for (const auto& [name, entry] : archive) {
    if (fs::path(name).filename() != ".env") continue;
    session.Progress(absl::StrCat(
        "warning: ", Printable((source / name).lexically_normal().string()),
        " is uploaded unencrypted, for all who can read the app; keep "
        "passwords in secrets"));
  }
}

}  // namespace

std::shared_ptr<const std::map<std::string, std::string>> PackLocalFiles(
    Session& session, std::vector<Definition>& definitions) {
  auto uploads = std::make_shared<std::map<std::string, std::string>>();
  for (Definition& definition : definitions) {
    const absl::Status packed = PackFiles(
        definition,
        [&](const std::string& source) {
          const fs::path path = PathOfSource(definition, source);
          absl::StatusOr<volumes::Archive> archive =
              session.shell().files().Pack(path);
          if (archive.ok()) WarnOfEnvFiles(session, path, *archive);
          return archive;
        },
        *uploads);
    if (!packed.ok())
      session.Fail(absl::StrCat(definition.file, ": ", packed.message()));
  }
  return uploads;
}

void RemoveUploadedPaths(const UserFiles& files,
                         std::vector<Definition> definitions,
                         std::vector<std::string>& paths) {
  for (Definition& definition : definitions) {
    const auto remove = [&](const std::string& source) {
      const std::string prefix =
          files.RealPrefix(PathOfSource(definition, source));
      // A source that holds its own definition may hold other ones too.
      if (!files.RealPrefix(definition.file).starts_with(prefix)) {
        std::erase_if(paths, [&](const std::string& path) {
          return files.RealPrefix(path).starts_with(prefix);
        });
      }
      return volumes::Archive{{"", volumes::FileEntry()}};
    };
    std::map<std::string, std::string> unused;
    // PackLocalFiles reports the error.
    PackFiles(definition, remove, unused).IgnoreError();
  }
}

}  // namespace quorate::cli::commands
