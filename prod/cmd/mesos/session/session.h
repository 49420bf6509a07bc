// The session of a `mesos` command in a real process.

#ifndef QUORATE_PROD_CMD_MESOS_SESSION_SESSION_H_
#define QUORATE_PROD_CMD_MESOS_SESSION_SESSION_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cli/commands/session.h"
#include "prod/cmd/mesos/compose/local_project.h"
#include "prod/cmd/mesos/session/servers.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class ProcessShell final : public cli::commands::Shell {
 public:
  EventLoop& loop() { return loop_; }

  void StartLogging() override;
  io::Clock& clock() override { return loop_; }
  void RunLoopUntil(const std::function<bool()>& done) override {
    while (!done()) loop_.RunOnce();
  }
  void Exit(int code) override;
  absl::Status Write(int fd, absl::string_view bytes) override;
  std::optional<std::string> PromptForSecret() override;
  bool IsInteractive() override;
  size_t Columns(int fd) override;
  std::optional<bool> Confirm(absl::string_view question) override;
  const LocalFiles& files() override { return files_; }
  absl::StatusOr<cli::compose::LoadOptions> LoadOptions() override;
  std::string HostName() override;
  absl::StatusOr<std::string> BuildAndPush(
      const std::string& builder, const std::string& repository,
      const cli::compose::Build& build) override;
  absl::StatusOr<cli::commands::ExportedImage> BuildAndExport(
      const std::string& builder, const std::string& repository,
      const cli::compose::Build& build) override;
  std::shared_ptr<cli::compose::BuildSources> NewBuildSources() override;
  absl::StatusOr<std::map<std::string, std::string>> UnfetchedPaths() override;
  absl::StatusOr<bool> IsCommitOnBranch() override;
  absl::Status FindServers(const std::optional<std::string>& profile,
                           Servers& servers) override;
  absl::Status StoreMasters(const std::string& path,
                            const std::string& text) override;
  absl::StatusOr<std::string> Authorization(
      const std::optional<std::string>& credential) override;
  absl::StatusOr<io::Environment*> NewEnvironment(bool force_tls) override;
  absl::StatusOr<std::unique_ptr<io::Network>> NewTls(
      io::Network& plain) override;
  absl::StatusOr<std::string> ResolveIp(const std::string& host) override;
  absl::StatusOr<election::MasterLocation> ResolveMasters(
      const std::string& masters, io::Duration timeout) override;

 private:
  EventLoop loop_;
  LocalFiles files_;
  // Whether the address that the user has named may lead to any master.
  bool accepts_any_master_ = false;
  std::vector<std::unique_ptr<io::Environment>> environments_;
};

// As the first base class, it outlives the connections of the second.
struct ShellOwner {
  ProcessShell process_shell;
};

class Session : private ShellOwner, public cli::commands::Session {
 public:
  // `arguments` are the command line without the word `command`.
  Session(std::string command, std::vector<std::string> arguments)
      : cli::commands::Session(process_shell, std::move(command),
                               std::move(arguments)) {}

  EventLoop& loop() { return process_shell.loop(); }
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SESSION_SESSION_H_
