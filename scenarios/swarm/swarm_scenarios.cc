// The swarm: runs that are drawn from their seed instead of scripted. See
// docs/internals/simulator.md.

#include "scenarios/scenario.h"
#include "sim/swarms/cluster_swarm.h"
#include "sim/swarms/log_swarm.h"

namespace quorate::scenarios {
namespace {

const Registration cluster_swarm({"Swarm.Cluster", nullptr,
                                  sim::DrawClusterPlan, sim::RunClusterSwarm});

const Registration log_swarm({"Swarm.Log", nullptr, sim::DrawLogPlan,
                              sim::RunLogSwarm});

}  // namespace
}  // namespace quorate::scenarios
