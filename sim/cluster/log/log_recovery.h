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

// Takes each follower away in turn, and requires that the leader stays and
// acknowledges appends. It needs the built-in election, and does nothing unless
// at least three members are all sound. `set_absent` injects and ends the
// fault.
void CheckEachFollowerIsSpare(
    World& world, LogCluster& log,
    const std::function<void(int replica, bool is_absent)>& set_absent);

// Asks a replica to campaign if the replicas do not elect by themselves.
// Returns the leader, or -1 unless exactly one replica leads.
int AskForLeader(LogCluster& log);

// Returns a condition for World::RunUntil that holds once replica `i` has read
// back everything. It retries the read, because a replica fetches a lost entry
// from a peer when a read misses it.
std::function<bool()> HasReadAll(World& world, LogCluster& log, int i);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_LOG_LOG_RECOVERY_H_
