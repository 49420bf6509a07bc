// The services of a host that has founded or joined a cluster, and their
// settings.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_SERVICES_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_SERVICES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/hosts/files.h"
#include "io/local_host.h"

namespace quorate::cli::commands {

struct HostService {
  std::string unit;
  std::string keys;      // Its subdirectory of hosts::kDefaultDirectory.
  std::string group;     // The group of its user.
  std::string settings;  // Its directory of flags; may be empty.
  std::string state;     // Its work directory; may be empty.
  uint16_t port = 0;     // Other hosts of the cluster connect to it, unless 0.
  std::string log;       // The name of its replicated log, if it has one.
};

// In the order in which a host leaves their logs. Their ports are the defaults.
std::vector<HostService> ServicesOf(hosts::Role role);
// The same, with the ports that `mesos settings` has last given to this host.
std::vector<HostService> ServicesOn(io::LocalHost& host, hosts::Role role);

struct HostPlan {
  hosts::Role role = hosts::Role::kAgent;
  std::string ip;
  std::vector<std::string> other_masters;  // Their IP addresses.
  std::string cluster_network;             // Empty if there is none.
  bool forms_logs = false;
};

// The files of flags, by absolute path. Those of LogSettings say how the
// replicas find their logs, and are also part of AllSettings.
hosts::Files AllSettings(const HostPlan& plan);
// The files of hosts::FormerFlags.
hosts::Files FormerSettings(hosts::Role role);
hosts::Files LogSettings(const HostPlan& plan);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_SERVICES_H_
