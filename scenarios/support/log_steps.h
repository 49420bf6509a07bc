// Steps that scenarios of the replicated log share.
//
//   sim::LogCluster log(world, Electing(3));
//   EXPECT_SOON(Leader(log) >= 0, 30s);
//   EXPECT_NOW(ChangeMembers(world, log, {fresh}, {old}));
//   EXPECT_NOW(Acknowledges(world, log, 30s));

#ifndef QUORATE_SCENARIOS_SUPPORT_LOG_STEPS_H_
#define QUORATE_SCENARIOS_SUPPORT_LOG_STEPS_H_

#include <vector>

#include "sim/log_cluster.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

// Returns the options for a log with the built-in election.
sim::LogClusterOptions Electing(int replicas);

// Returns the only leader, or -1 if there is none or more than one.
int Leader(sim::LogCluster& log);

bool Has(const std::vector<int>& list, int i);

// Appends at every leader until an append is acknowledged. Returns false if
// `time` passes first.
bool Acknowledges(sim::World& world, sim::LogCluster& log, io::Duration time);

// Appends `appends` times at every leader, 5 ms apart, and ignores the results.
void Load(sim::World& world, sim::LogCluster& log, int appends);
// Like Load, but for `time`. Each second is one step of the scenario.
void LoadFor(sim::World& world, sim::LogCluster& log,
             std::chrono::seconds time);

// True if the latest membership change has been answered.
bool Changed(sim::LogCluster& log);

// Requests the membership change from the leader, and retries if it fails.
bool ChangeMembers(sim::World& world, sim::LogCluster& log,
                   const std::vector<int>& add, const std::vector<int>& remove);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SUPPORT_LOG_STEPS_H_
