// The flags that affect scheduling. Their names are Marathon's.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_OPTIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "core/base/budget/shares.h"
#include "io/clock.h"

namespace quorate::io {
class Network;
}

namespace quorate::scheduler {
struct WitnessLink;
}

namespace quorate::marathon {

struct EngineOptions {
  // For the FrameworkInfo.
  std::string framework_name = "marathon";
  std::string mesos_role = "*";
  std::string mesos_user = "root";
  std::string principal;
  std::string hostname;
  std::string own_ip;  // Where the other hosts reach this Marathon.
  std::string webui_url;
  io::Duration failover_timeout = std::chrono::weeks(520);
  bool checkpoint = true;
  bool gpu_resources = false;

  // Empty means unreserved resources and those reserved to the app's role.
  std::vector<std::string> default_accepted_resource_roles;
  std::string env_vars_prefix;
  std::string mesos_bridge_name = "mesos-bridge";
  int max_instances_per_offer = 100;
  io::Duration decline_offer_duration = std::chrono::seconds(120);
  io::Duration min_revive_offers_interval = io::Duration::zero();
  // From this long before its maintenance window, an agent gets no new
  // instances, and its instances are moved.
  io::Duration draining_time = std::chrono::minutes(5);

  io::Duration task_launch_timeout = std::chrono::minutes(5);
  io::Duration reconciliation_interval = std::chrono::minutes(10);
  size_t max_running_deployments = 100;
  size_t max_versions = 50;

  // Makes the connections of HTTPS checks, and outlives the engine. If it is
  // null, those checks fail.
  io::Network* tls_network = nullptr;
  // These two are as in scheduler::DriverOptions.
  std::function<std::string()> authorization = nullptr;
  scheduler::WitnessLink* witnesses = nullptr;

  // Whether to replace the instances of an agent that the master suspects,
  // without waiting until it is unreachable.
  bool replace_on_suspicion = false;

  // How long the volumes of a deleted app or pod are kept.
  io::Duration volume_retention = std::chrono::hours(7 * 24);

  // Whether agents with free GPUs are kept for the instances that need some.
  bool restrict_gpu_agents = true;
  // The limit of DefinitionSizes::total. The history may take about twice as
  // much.
  size_t max_definition_bytes = 128 << 20;
  // Whose share of the connections the checks of an app or pod use. If it is
  // null, they are not divided.
  std::function<budget::Party(const std::string& id)> party_of = nullptr;
  // The limit of all uploaded files together.
  size_t max_file_bytes = 128 << 20;
  // Marathon's own port in a cluster of `mesos init`, whose load balancers run
  // beside the daemons. In other clusters it is 0.
  int port_beside_balancers = 0;
  // Whether a program of Marathon's host listens on a TCP port. May be null.
  std::function<bool(int port)> is_port_taken = nullptr;
  // The mount points that are the same storage on every host.
  std::vector<std::string> shared_paths = {};
  // The limits of a project's follower, and of each step of its builds.
  int build_cpus = 2;
  int build_mem = 2048;  // In MiB.
  // Whether a project may take `port_beside_balancers` by moving Marathon.
  bool yields_port = false;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_OPTIONS_H_
