// What only a real machine can do for a command. Each call is one step without
// a decision, and a simulated machine answers most of them with Unimplemented.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOST_TOOLS_H_
#define QUORATE_CORE_CLI_COMMANDS_HOST_TOOLS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/deploy/workspace.h"
#include "core/hosts/settings/daemons.h"

namespace quorate::cli::commands {

class PipedProgram {
 public:
  virtual ~PipedProgram() = default;

  // This process' end, for io::Terminal's Read or Write.
  virtual int pipe() const = 0;
  // Closes the pipe, waits for the program, and returns whether it succeeded.
  virtual absl::StatusOr<bool> Finish(bool kills) = 0;
};

class HostTools {
 public:
  using Words = std::vector<std::string>;

  virtual ~HostTools() = default;

  // ---- Other programs ----

  // A pipe replaces `stream`, which is the program's standard input or output.
  // It shares its other streams with this process.
  virtual absl::StatusOr<std::unique_ptr<PipedProgram>> StartPiped(
      const Words& words, int stream) = 0;
  // Returns only after an error, which is NotFound if there is no such file.
  virtual absl::Status ReplaceProcess(const Words& words) = 0;
  // The units of a joined host, whose files are in `directory`.
  virtual absl::StatusOr<std::unique_ptr<settings::Daemons>> NewDaemons(
      const std::string& directory) = 0;

  // ---- Memory ----

  // Returns a path for this process and its children.
  virtual absl::StatusOr<std::string> FileInMemory(
      const std::string& content) = 0;
  // Also reads a pipe. OutOfRange above `limit` bytes, which is a power of two.
  virtual absl::StatusOr<std::string> ReadLargeFile(const std::string& path,
                                                    size_t limit) = 0;
  // The machine's memory, or the limit of the address space if that is lower.
  virtual size_t UsableMemory() = 0;

  // ---- A Git follower ----

  // These two give up root. The first continues in a sandbox that has only
  // `program`, /usr and a few settings, and returns the variables for builds.
  virtual absl::StatusOr<Words> ContinueConfined(
      const std::string& program) = 0;
  virtual absl::Status ContinueAsNobody() = 0;
  virtual absl::StatusOr<std::unique_ptr<follow::Workspace>> NewGitWorkspace(
      follow::GitWorkspaceOptions options) = 0;

  // ---- An agent that is migrated ----

  // What mesos-agent would offer without --resources.
  virtual absl::StatusOr<std::string> DefaultAgentResources(
      const std::string& work_dir) = 0;
  // Undoes what the stopped agent has changed outside its own files, so that
  // Mesos can start and open `volumes`. Adds warnings to `report`.
  virtual absl::Status CleanUpAfterAgent(
      const std::string& work_dir, const std::string& runtime_dir,
      const std::vector<std::string>& volumes,
      std::vector<std::string>& report) = 0;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOST_TOOLS_H_
