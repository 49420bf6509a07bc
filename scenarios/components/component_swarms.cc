// The swarms of single components. See docs/internals/simulator.md.

#include "scenarios/scenario.h"
#include "sim/swarms/components/swarms.h"
#include "sim/swarms/log/disk_swarm.h"
#include "sim/swarms/log/members_swarm.h"

namespace quorate::scenarios {
namespace {

const Registration upkeep_swarm({"Swarm.Upkeep", nullptr,
                                 sim::DrawLogUpkeepPlan,
                                 sim::RunLogUpkeepSwarm});

const Registration disk_swarm({"Swarm.ReplicaDisk", nullptr,
                               sim::DrawReplicaDiskPlan,
                               sim::RunReplicaDiskSwarm});

const Registration members_swarm({"Swarm.Members", nullptr,
                                  sim::DrawMembersPlan, sim::RunMembersSwarm});

const Registration formation_swarm({"Swarm.Formation", nullptr,
                                    sim::DrawFormationPlan,
                                    sim::RunFormationSwarm});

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
