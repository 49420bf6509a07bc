// Checks that a log does what the recoverability oracle demands once its faults
// have ended.
//
//   const Recovery recovery = AwaitRecovery(world, log);
//
// If the log must continue, then within the protocol's bounds a leader is
// elected, an append is acknowledged, all running replicas catch up, and each
// can read every acknowledged entry. If it must halt, it acknowledges nothing
// and reports the position or the members that it lacks.

#ifndef QUORATE_SIM_CLUSTER_LOG_LOG_RECOVERY_H_
#define QUORATE_SIM_CLUSTER_LOG_LOG_RECOVERY_H_

#include <functional>

#include "sim/checkers/log/recoverability.h"
#include "sim/log_cluster.h"
#include "sim/world/world.h"

namespace quorate::sim {

// Heals all faults, asks the oracle, and checks the log against the answer,
// which is noted in the trace as "oracle". A log that may either continue or
// halt is watched for as long as one that must halt.
Recovery AwaitRecovery(World& world, LogCluster& log);

// Draws few replicas with sound disks that are a majority of the old and of the
// new members. Returns none if there is no such set.
std::vector<int> DrawMajority(LogCluster& log, io::Random& random);
// Requires an acknowledged append from `majority`, which runs and has working
// links, and that all of them learn it. `delay` is added to the usual bounds.
void AwaitProgress(World& world, LogCluster& log,
                   const std::vector<int>& majority, io::Duration delay = {});

// Whether the replica takes part, on a disk that has never lost anything.
bool IsSound(LogCluster& log, int i);
// Appends at every leader among `replicas` until one of those appends is
// acknowledged. They campaign if none leads.
bool AppendsWithin(World& world, LogCluster& log,
                   const std::vector<int>& replicas, io::Duration at_most);

// Asks a replica to campaign if the replicas do not elect by themselves.
// Returns the leader, or -1 unless exactly one replica leads.
int AskForLeader(LogCluster& log);

// Returns a condition for World::RunUntil that holds once replica `i` has read
// back everything. It retries the read, because a replica fetches a lost entry
// from a peer when a read misses it.
std::function<bool()> HasReadAll(World& world, LogCluster& log, int i);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_LOG_LOG_RECOVERY_H_
