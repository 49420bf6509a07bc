// What every simulated `mesos` command has, whichever way it waits. An exit
// unwinds the command's stack, so this package and core/cli/commands are
// compiled with exceptions.

#ifndef QUORATE_SIM_USER_SHELL_SIMULATED_SHELL_H_
#define QUORATE_SIM_USER_SHELL_SIMULATED_SHELL_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/shell.h"
#include "sim/models/crypto/hash_cipher.h"
#include "sim/user/shell/simulated_host.h"
#include "sim/user/shell/simulated_tools.h"

namespace quorate::sim {

class SimulatedShell : public cli::commands::Shell {
 public:
  static constexpr int kInterrupted = 128 + 2;  // As if SIGINT had ended it.

  // `process` outlives this object.
  explicit SimulatedShell(Process& process);

  // Returns the exit status of `command`, which uses this shell.
  static int StatusOf(const std::function<void()>& command);

  io::Clock& clock() override { return process_.clock(); }
  SimulatedHost& host() override { return host_; }
  cli::commands::HostTools& tools() override { return tools_; }
  void Exit(int code) override;
  absl::TimeZone TimeZone() override { return absl::UTCTimeZone(); }

  // A host has no user's files, and builds nothing.
  const cli::commands::UserFiles& files() override;
  absl::StatusOr<cli::compose::LoadOptions> LoadOptions() override {
    return cli::compose::LoadOptions();
  }
  absl::StatusOr<std::string> BuildAndPush(
      const std::string&, const std::string&,
      const cli::compose::Build&) override {
    return absl::NotFoundError("the simulated terminal has no registry");
  }
  absl::StatusOr<cli::commands::ExportedImage> BuildAndExport(
      const std::string&, const std::string&,
      const cli::compose::Build&) override {
    return absl::NotFoundError("the simulated host has no builder");
  }

  const hosts::Pki& pki() override { return *pki_; }
  const auth::Cipher& cipher() override { return cipher_; }
  hosts::Trust Trust(io::Network&, const std::string&) override;
  std::unique_ptr<io::Environment> NewTlsEnvironment(
      const std::optional<TlsFiles>& files) override;
  absl::StatusOr<bool> IsTlsConfigured() override;
  absl::StatusOr<io::Environment*> NewEnvironment(bool,
                                                  const std::string&) override;
  absl::StatusOr<std::string> ResolveIp(const std::string& host) override {
    return host;
  }
  absl::StatusOr<election::MasterLocation> ResolveMasters(
      const std::string& masters, io::Duration) override;

 private:
  Process& process_;
  SimulatedHost host_{process_};
  SimulatedTools tools_{host_};
  const std::unique_ptr<hosts::Pki> pki_;
  HashCipher cipher_;
  std::vector<std::unique_ptr<io::Environment>> environments_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_SHELL_SIMULATED_SHELL_H_
