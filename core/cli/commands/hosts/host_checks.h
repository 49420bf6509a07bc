// The checks that precede any change to a host. Each problem is a sentence with
// its cause and its remedy, and all are reported together.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_HOST_CHECKS_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_HOST_CHECKS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/cli/commands/hosts/units.h"
#include "core/cli/setup/addresses.h"
#include "core/hosts/setting_values.h"

namespace quorate::cli::commands {

class HostChecks {
 public:
  HostChecks(Session& session, hosts::Role role);

  // No cluster's settings or data are here. With `has_agent`, only the services
  // of a master are looked at.
  void CheckUnused(const HostPlan& plan, bool has_agent);
  void CheckInstalled();
  // The cluster's settings decide on ports and tools. It precedes HoldPorts.
  void CheckFor(const settings::Values& values);
  // The clock is not behind this program's own date.
  void CheckClock();
  void CheckKernel();
  // The kernel and the tools can make the network across agents.
  void CheckNetworkSupport();
  // Listens on the ports of the services that do not run, until this object is
  // destroyed. Returns those that other hosts must reach.
  std::vector<uint16_t> HoldPorts(const std::string& ip);
  // This host can connect to the replicas at `ip`.
  void CheckReaches(const std::string& ip);

  void Add(absl::string_view problem) { problems_.emplace_back(problem); }
  void FailOnProblems();

 private:
  bool Hold(const io::Endpoint& address, bool is_tcp, absl::string_view user,
            absl::string_view alternative = "");
  bool RequireTool(const std::string& tool, absl::string_view package);

  Session& session_;
  const hosts::Role role_;
  std::vector<UnitState> units_;
  std::vector<std::shared_ptr<void>> listeners_;
  std::vector<std::string> problems_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_HOST_CHECKS_H_
