// Builds the offer operation that launches an instance.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_LAUNCH_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_LAUNCH_H_

#include <optional>
#include <string>

#include "core/marathon/planning/matcher.h"
#include "core/marathon/state/instance.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

struct LaunchSettings {
  std::string framework_id;
  std::string env_vars_prefix;
  std::string bridge_name;    // The CNI network for "container/bridge".
  bool enforce_role = false;  // The setting of the top-level group.
  std::string principal;
  std::optional<Version> created_at;  // See Workload.
  // Whether the hosts of all load balancers and Marathons run an agent.
  bool servers_have_agents = false;
};

// A new instance of `spec` with the host ports of `allocation`.
Instance NewInstance(RunSpecPtr spec, AgentPtr agent,
                     const Allocation& allocation, std::string id,
                     io::WallTime now, int incarnation = 1);

// LAUNCH for an app, and LAUNCH_GROUP for a pod.
void BuildLaunch(const Instance& instance, Allocation allocation,
                 const LaunchSettings& settings,
                 mesos::v1::Offer::Operation* operation);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_LAUNCH_H_
