// The service manager of a JoinedHost, as one of its commands sees it. The
// load balancer, the name server and the timer of backups have no program.

#ifndef QUORATE_SIM_USER_HOSTS_MODEL_UNITS_H_
#define QUORATE_SIM_USER_HOSTS_MODEL_UNITS_H_

#include <string>
#include <vector>

#include "core/cli/commands/shell.h"
#include "io/local_host.h"
#include "sim/user/hosts/joined_host.h"

namespace quorate::sim {

class ModelUnits final : public io::Units {
 public:
  ModelUnits(JoinedHost& host, cli::commands::Shell& shell)
      : host_(host), shell_(shell) {}

  bool IsAvailable() override { return true; }
  absl::StatusOr<std::vector<State>> States(const Names& names) override;
  absl::Status Start(const Names& names) override;
  absl::Status Stop(const Names& names) override;
  absl::Status Enable(const Names& names) override;
  absl::Status Disable(const Names& names) override;
  absl::Status Signal(const std::string& name, bool kills) override;
  absl::StatusOr<std::string> Journal(const std::string& name) override;

 private:
  // Fails for an unknown unit, and in a command that is dying.
  absl::Status Check(const Names& names);
  // Starts and ends processes as `active_units` says, between two events.
  void Apply();

  JoinedHost& host_;
  cli::commands::Shell& shell_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_HOSTS_MODEL_UNITS_H_
