// A simulated machine has files, but runs no real program for a command.

#ifndef QUORATE_SIM_USER_SHELL_SIMULATED_TOOLS_H_
#define QUORATE_SIM_USER_SHELL_SIMULATED_TOOLS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/host_tools.h"
#include "io/local_host.h"
#include "io/status_macros.h"

namespace quorate::sim {

class SimulatedTools final : public cli::commands::HostTools {
 public:
  // `host` outlives this object.
  explicit SimulatedTools(io::LocalHost& host) : host_(host) {}

  absl::StatusOr<std::string> FileInMemory(
      const std::string& content) override {
    const std::string path = absl::StrCat("/memory-", ++files_in_memory_);
    RETURN_IF_ERROR(host_.WriteFile(path, content, 0600));
    return path;
  }
  absl::StatusOr<std::string> ReadLargeFile(const std::string& path,
                                            size_t limit) override {
    ASSIGN_OR_RETURN(std::string bytes, host_.ReadFile(path));
    if (bytes.size() > limit) return absl::OutOfRangeError("it is too large");
    return bytes;
  }
  size_t UsableMemory() override { return size_t{8} << 30; }

  absl::StatusOr<std::unique_ptr<cli::commands::PipedProgram>> StartPiped(
      const Words& words, int) override {
    return Cannot("run " + words.front());
  }
  absl::Status ReplaceProcess(const Words& words) override {
    return Cannot("run " + words.front());
  }
  absl::StatusOr<std::unique_ptr<settings::Daemons>> NewDaemons(
      const std::string&) override {
    return Cannot("check and restart units");
  }
  absl::StatusOr<Words> ContinueConfined(const std::string&) override {
    return Cannot("confine a process");
  }
  absl::Status ContinueAsNobody() override { return Cannot("change the user"); }
  absl::StatusOr<std::unique_ptr<cli::follow::Workspace>> NewGitWorkspace(
      cli::follow::GitWorkspaceOptions) override {
    return Cannot("run git");
  }
  absl::StatusOr<std::string> DefaultAgentResources(
      const std::string&) override {
    return Cannot("measure itself");
  }
  absl::Status CleanUpAfterAgent(const std::string&, const std::string&,
                                 const std::vector<std::string>&,
                                 std::vector<std::string>&) override {
    return Cannot("clean up after an agent");
  }

 private:
  static absl::Status Cannot(const std::string& action) {
    return absl::UnimplementedError("a simulated machine cannot " + action);
  }

  io::LocalHost& host_;
  int files_in_memory_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_SHELL_SIMULATED_TOOLS_H_
