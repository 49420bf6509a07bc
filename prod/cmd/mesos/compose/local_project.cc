#include "prod/cmd/mesos/compose/local_project.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/cli/compose/names.h"
#include "prod/runtime/posix.h"

namespace quorate::prod {

namespace compose = cli::compose;
namespace fs = std::filesystem;

// What cannot be examined counts as content, so that reading it reports why.
LocalFiles::Kind LocalFiles::KindOf(const std::string& path) const {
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

absl::StatusOr<std::string> LocalFiles::Read(const std::string& path) const {
  const auto failure = [] {
    return absl::Status(errno == ENOENT ? absl::StatusCode::kNotFound
                                        : absl::StatusCode::kUnknown,
                        std::strerror(errno));
  };
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return failure();
  std::string bytes;
  char buffer[1 << 16];
  while (bytes.size() <= compose::kMaxComposeFileBytes) {
    const ssize_t size =
        Retry([&] { return read(file.get(), buffer, sizeof(buffer)); });
    if (size < 0) return failure();
    if (size == 0) break;
    bytes.append(buffer, size);
  }
  return bytes;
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

std::string IdOfService(const std::string& word) {
  if (absl::StrContains(word, '/')) {
    const auto [project, service] =
        compose::Cut(absl::StripPrefix(word, "/"), "/");
    const std::string id = compose::AppId(project, service);
    return service.empty() || absl::StrContains(service, '/') ||
                   id.ends_with(word)
               ? ""
               : id;
  }
  const LocalFiles files;
  auto options = ProcessLoadOptions();
  if (!options.ok()) return "";
  options->files = compose::DefaultFiles(options->working_directory, files);
  if (options->files.empty()) return "";
  // A variable that only a deployment needs may be missing.
  compose::Report report;
  const compose::Project project =
      compose::LoadProject(*options, files, report);
  return project.root["services"].members.contains(word)
             ? compose::AppId(project.name, word)
             : "";
}

}  // namespace quorate::prod
