#include "sim/user/shell/simulated_shell.h"

#include "core/coordination/election/master_url.h"
#include "core/definitions/compose/memory_files.h"
#include "core/hosts/endpoints.h"
#include "io/status_macros.h"
#include "sim/user/shell/model_tls.h"
#include "sim/user/shell/terminal_files.h"

namespace quorate::sim {
namespace {

// Thrown to end a command.
struct Exited {
  int code;
};

}  // namespace

SimulatedShell::SimulatedShell(Process& process)
    : process_(process), pki_(NewModelPki(process.random())) {}

int SimulatedShell::StatusOf(const std::function<void()>& command) {
  try {
    command();
  } catch (const Exited& exited) {
    return exited.code;
  }
  return 0;
}

void SimulatedShell::Exit(int code) { throw Exited{code}; }

const cli::commands::UserFiles& SimulatedShell::files() {
  static const auto& none =
      *new TerminalFiles(*new cli::compose::MemoryFiles, "");
  return none;
}

hosts::Trust SimulatedShell::Trust(io::Network&, const std::string&) {
  return ModelTrust(process_);
}

std::unique_ptr<io::Environment> SimulatedShell::NewTlsEnvironment(
    const std::optional<TlsFiles>& files) {
  if (!files) return WithModelTls(process_, "", /*mutual=*/false);
  return WithModelTls(process_,
                      host_.ReadFile(files->authority).value_or("none"),
                      /*mutual=*/!files->certificate.empty());
}

absl::StatusOr<bool> SimulatedShell::IsTlsConfigured() {
  return host_.Variable("LIBPROCESS_SSL_ENABLED") == "true";
}

absl::StatusOr<io::Environment*> SimulatedShell::NewEnvironment(
    bool, const std::string&) {
  const auto authority = host_.Variable("LIBPROCESS_SSL_CA_FILE");
  if (!authority) return &process_;
  return environments_.emplace_back(NewTlsEnvironment(TlsFiles{*authority}))
      .get();
}

absl::StatusOr<election::MasterLocation> SimulatedShell::ResolveMasters(
    const std::string& masters, io::Duration) {
  if (const auto url = election::ParseZooKeeperUrl(masters); url.ok())
    return election::MasterLocation{.zookeeper = *url};
  ASSIGN_OR_RETURN(const auto endpoints, hosts::ParseEndpoints(masters));
  return election::MasterLocation{.masters = endpoints};
}

}  // namespace quorate::sim
