// The shell of a `mesos` command in a real process.

#ifndef QUORATE_PROD_CMD_MESOS_SESSION_SESSION_H_
#define QUORATE_PROD_CMD_MESOS_SESSION_SESSION_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/shell.h"
#include "prod/cmd/mesos/compose/local_project.h"
#include "prod/cmd/mesos/local_host/linux_host.h"
#include "prod/cmd/mesos/terminal/process_terminal.h"
#include "prod/cmd/mesos/tools/linux_tools.h"
#include "prod/event_loop.h"
#include "prod/platform/security/aes_gcm.h"

namespace quorate::prod {

class ProcessShell final : public cli::commands::Shell {
 public:
  void StartLogging() override;
  void LogProgress() override;
  io::Clock& clock() override { return loop_; }
  io::LocalHost& host() override { return host_; }
  const hosts::Pki& pki() override;
  const auth::Cipher& cipher() override { return cipher_; }
  hosts::Trust Trust(io::Network& plain,
                     const std::string& other_server_name) override;
  std::unique_ptr<io::Environment> NewTlsEnvironment(
      const std::optional<TlsFiles>& files) override;
  void RunLoopUntil(const std::function<bool()>& done) override {
    while (!done()) loop_.RunOnce();
  }
  void Exit(int code) override;
  io::Terminal& terminal() override { return terminal_; }
  cli::commands::HostTools& tools() override { return *tools_; }
  absl::TimeZone TimeZone() override { return absl::LocalTimeZone(); }
  const LocalFiles& files() override { return files_; }
  absl::StatusOr<cli::compose::LoadOptions> LoadOptions() override;
  absl::StatusOr<std::string> BuildAndPush(
      const std::string& builder, const std::string& repository,
      const cli::compose::Build& build) override;
  absl::StatusOr<cli::commands::ExportedImage> BuildAndExport(
      const std::string& builder, const std::string& repository,
      const cli::compose::Build& build) override;
  std::shared_ptr<cli::compose::BuildSources> NewBuildSources() override;
  absl::StatusOr<std::map<std::string, std::string>> UnfetchedPaths() override;
  absl::StatusOr<bool> IsCommitOnBranch() override;
  absl::StatusOr<bool> IsTlsConfigured() override;
  absl::StatusOr<io::Environment*> NewEnvironment(
      bool force_tls, const std::string& other_server_name) override;
  absl::StatusOr<std::unique_ptr<io::Network>> NewTls(
      io::Network& plain) override;
  absl::StatusOr<std::string> ResolveIp(const std::string& host) override;
  absl::StatusOr<election::MasterLocation> ResolveMasters(
      const std::string& masters, io::Duration timeout) override;

 private:
  EventLoop loop_;
  LinuxHost host_{loop_};
  const AesGcm cipher_ = {};
  LocalFiles files_;
  ProcessTerminal terminal_{loop_};
  const std::unique_ptr<cli::commands::HostTools> tools_ = NewLinuxTools(loop_);
  std::vector<std::unique_ptr<io::Environment>> environments_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SESSION_SESSION_H_
