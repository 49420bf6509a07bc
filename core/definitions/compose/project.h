// Reads Compose files into one tree, as `docker compose config` does.
//
//   Report report;
//   const Project project = LoadProject({.files = {"/shop/compose.yaml"}},
//   files, report);

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_PROJECT_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_PROJECT_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/definitions/compose/node.h"
#include "core/definitions/compose/variables.h"

namespace quorate::cli::compose {

inline constexpr size_t kMaxComposeFileBytes = 1 << 20;

// The user's files. All paths are absolute.
class Files {
 public:
  // A directory with only placeholders such as .gitkeep counts as empty.
  enum class Kind { kMissing, kFile, kEmptyDirectory, kDirectory };

  struct Access {
    uint32_t mode = 0;
    uint32_t uid = 0;
    uint32_t gid = 0;
    std::string name = {};  // Relative to the path that was asked about.
    uint64_t size = 0;      // It is 0 for anything but a regular file.
  };

  virtual ~Files() = default;
  virtual Kind KindOf(const std::string& path) const = 0;
  // May stop after more than kMaxComposeFileBytes.
  virtual absl::StatusOr<std::string> Read(const std::string& path) const = 0;
  // That of `path`, and then those of the files and directories that its upload
  // would have. Empty if they are not known.
  virtual std::vector<Access> AccessOf(const std::string& /*path*/) const {
    return {};
  }
};

struct LoadOptions {
  std::vector<std::string> files;  // At least one. Later ones take precedence.
  std::vector<std::string> env_files;  // They replace .env.
  Variables environment;
  std::string name;
  std::vector<std::string> profiles;
  // If not empty, only these services and their dependencies are selected.
  std::vector<std::string> services;
  bool with_dependencies = true;
  std::string working_directory = "/";  // Messages name files relative to it.
};

struct Project {
  std::string name;
  bool is_named_after_directory = false;
  std::string directory;
  std::string home;
  // It has the long syntax, and no `extends` or `include`. The `env_file` of a
  // selected service is a part of its `environment`.
  Node root;
  std::set<std::string> selected;
  Variables variables;
  // The name of the first file, unless it is a variant of compose.yaml.
  std::string stack_file;
  // The Compose files as they were written, in the order in which they were
  // read. Each has its path relative to `directory`, and its text.
  std::vector<std::pair<std::string, std::string>> texts = {};
};

// The result is incomplete unless `report` is ok.
Project LoadProject(const LoadOptions& options, const Files& files,
                    Report& report);

// Whether `bytes` are a Compose file, and not the definition of an app or a
// job.
bool IsComposeFile(const std::string& path, absl::string_view bytes);

// What Compose reads in `directory`: compose.yaml or one of its other names,
// and the override file. Empty if there is none.
std::vector<std::string> DefaultFiles(const std::string& directory,
                                      const Files& files);

// The same, unless COMPOSE_FILE names others, in the shell or in the
// directory's .env. That .env is then added to `options`, if they have none.
std::vector<std::string> FilesOfDirectory(const std::string& directory,
                                          const Files& files,
                                          LoadOptions& options);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_PROJECT_H_
