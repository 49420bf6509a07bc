// What a healed log must be able to do besides appending. The log's fuzzer and
// its swarms share these checks. Each does nothing unless the log is in the
// state that it needs, and leaves every replica running.

#ifndef QUORATE_SIM_CLUSTER_LOG_LOG_LAWS_H_
#define QUORATE_SIM_CLUSTER_LOG_LOG_LAWS_H_

#include <functional>
#include <vector>

#include "sim/log_cluster.h"
#include "sim/world/world.h"

namespace quorate::sim {

// Takes each follower away in turn, and requires that the leader stays and
// acknowledges appends. It needs the built-in election, and at least three
// members that are all sound. `set_absent` injects and ends the fault.
void CheckEachFollowerIsSpare(
    World& world, LogCluster& log,
    const std::function<void(int replica, bool is_absent)>& set_absent);

// Hands the leadership to each member in turn, also to one that has repaired
// its disk. That very member must then lead within `bound`, append and read.
void CheckEachMemberCanLead(World& world, LogCluster& log, io::Duration bound);

// Stops one leader after another while a majority remains. Each failover has
// the same `bound`, although the earlier victims stay down.
void CheckRepeatedFailover(World& world, LogCluster& log, io::Duration bound);

// Call this at the instant at which `leader` has reported a successful change
// of the members. It checks what that answer promises, and acts on it: all
// replicas lose power, and the `removed` ones also their disks.
void ActOnChange(World& world, LogCluster& log, int leader,
                 const std::vector<int>& removed);

// Requires that no member which the operator has removed is back, and that the
// leader has kept every acknowledged truncation. No disk may have been copied.
void CheckDecisionsHaveLasted(World& world, LogCluster& log);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_LOG_LOG_LAWS_H_
