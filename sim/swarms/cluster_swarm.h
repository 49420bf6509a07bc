// A swarm run over a whole cluster of masters, agents, frameworks and
// ZooKeeper. Tasks are launched, killed and end under faults of every kind.
// Then either all nodes heal, or only a majority of the masters and of
// ZooKeeper with one agent and the framework. The cluster must serve again
// within a bounded time.

#ifndef QUORATE_SIM_SWARMS_CLUSTER_SWARM_H_
#define QUORATE_SIM_SWARMS_CLUSTER_SWARM_H_

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

struct FrameworkOptions;

Plan DrawClusterPlan(uint64_t seed);
FrameworkOptions FrameworkOptionsOf(const Plan& plan);
void RunClusterSwarm(World& world, const Plan& plan);

// Whether the plan has faults that only an executor's own process can have.
bool NeedsExecutorProcesses(const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_CLUSTER_SWARM_H_
