// Finds the moves that restore the spread of an app or pod: the one that its
// constraints ask for, and the default one of Crowding. Agents are chosen only
// at a launch, so a spread decays when instances are replaced while some agents
// are missing.

#ifndef QUORATE_CORE_MARATHON_PLANNING_REBALANCE_H_
#define QUORATE_CORE_MARATHON_PLANNING_REBALANCE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/agent_table.h"
#include "core/marathon/state/instance_set.h"

namespace quorate::marathon {

// How the current instances miss the spread of their constraints, as a clause
// such as "3 of 3 instances have the hostname a1 despite GROUP_BY". Empty if
// they do not. Without a number, GROUP_BY is taken to ask for at least two
// groups.
std::string DescribeImbalance(const InstanceSet& instances,
                              const RunSpec& spec);

// An agent that takes new instances.
struct Destination {
  Agent agent;
  double free_cpus = 0;
  double free_mem = 0;
};

struct PlannedMove {
  const Instance* instance = nullptr;
  const Agent* to = nullptr;  // The agent of one of the destinations.
};

inline constexpr size_t kMaxPlannedMoves = 500;

// Moves of available current instances, each of which improves the spread and
// satisfies all constraints. Their resources are deducted from `destinations`.
std::vector<PlannedMove> PlanRebalance(const InstanceSet& instances,
                                       const RunSpec& spec,
                                       std::vector<Destination>& destinations,
                                       const AgentTable* agents = nullptr);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_REBALANCE_H_
