// Plans the moves of a rebalancing, without changing anything.

#ifndef QUORATE_CORE_MARATHON_OPERATIONS_REBALANCING_H_
#define QUORATE_CORE_MARATHON_OPERATIONS_REBALANCING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/marathon/planning/rebalance.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

struct Rebalancing {
  std::string id;
  int64_t moving = 0;  // The moves that were under way before the request.
  std::vector<PlannedMove> moves;
  std::string obstacle;  // Why an uneven spread stays as it is.
};

// The apps and pods that run at or below `id`.
std::vector<const Workload*> WorkloadsWithin(const State& state,
                                             const std::string& id);

// The agents that take new instances and are not due for maintenance.
std::vector<Destination> DestinationsOf(const AgentTable& agents);

// Has an entry for each app or pod within `id` whose spread is uneven or is
// changing. The moves point into `destinations`.
std::vector<Rebalancing> PlanRebalancing(
    const State& state, const std::string& id,
    std::vector<Destination>& destinations);

// The ids of those `workloads` that have all their instances on one agent,
// although a rebalancing would spread them.
std::vector<std::string> CrowdedAmong(
    const std::vector<const Workload*>& workloads, const AgentTable& agents);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_OPERATIONS_REBALANCING_H_
