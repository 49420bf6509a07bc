// The swarms of single components. See docs/internals/simulator.md.

#include "scenarios/scenario.h"
#include "sim/swarm/components/swarms.h"

namespace quorate::scenarios {
namespace {

const Registration upkeep_swarm({"Swarm.Upkeep", nullptr,
                                 sim::DrawLogUpkeepPlan,
                                 sim::RunLogUpkeepSwarm});

const Registration registry_swarm({"Swarm.Registry", nullptr,
                                   sim::DrawRegistryPlan,
                                   sim::RunRegistrySwarm});

const Registration election_swarm({"Swarm.Election", nullptr,
                                   sim::DrawElectionPlan,
                                   sim::RunElectionSwarm});

const Registration detector_swarm({"Swarm.Detectors", nullptr,
                                   sim::DrawDetectorPlan,
                                   sim::RunDetectorSwarm});

}  // namespace
}  // namespace quorate::scenarios
