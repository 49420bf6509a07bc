// How many instances of an app or pod to launch, and which ones to kill.
//
// These are pure functions of the instances that exist now. They keep no record
// of an upgrade's progress, so an upgrade resumes after a failover simply by
// being evaluated again.
//
// An upgrade follows four rules, with the minimum and the maximum of Capacity:
//
//  1. It launches while the instances, including stopping ones, are fewer than
//     the maximum.
//  2. It kills an available old instance only if the minimum remains available.
//  3. It kills a failing or pending old instance only if the available new
//     instances and the remaining old ones still reach the minimum.
//  4. It kills an unconfirmed instance only if the minimum is available without
//     that instance.
//
// Outside an upgrade, old instances count toward spec.instances, and the excess
// is killed in the order failing, pending, unconfirmed, available. A cancelled
// deployment thus keeps its working instances of either version. Drains,
// maintenance and rebalancing only mark instances as leaving, and a leaving
// instance is killed once the minimum is available without it.

#ifndef QUORATE_CORE_MARATHON_PLANNING_ROLLOUT_H_
#define QUORATE_CORE_MARATHON_PLANNING_ROLLOUT_H_

#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/instance_set.h"

namespace quorate::marathon {

// The upgradeStrategy as numbers of instances.
struct Capacity {
  // A kill never leaves fewer available instances than this.
  int minimum_healthy = 0;
  // A launch never makes the live, leaving and stopping instances more than
  // this.
  int maximum = 0;
};

// If the strategy leaves no room to replace an instance, the maximum is raised
// by one; with persistent volumes, the minimum is lowered by one instead.
Capacity CapacityOf(const RunSpec& spec);
// For a file with one replica, "one at a time" becomes the capacity 0. That
// would stop all replicas at once after the service has been scaled.
bool OutgrowsItsStrategy(const RunSpec& spec, int declared_replicas);

enum class Mode {
  kMaintain,  // Outdated instances count toward spec.instances.
  kReplace,   // Outdated instances are replaced.
};

int LaunchesNeeded(const InstanceSet& instances, const RunSpec& spec,
                   Mode mode);

// The instances to decommission now. With a null `spec` these are all of them.
// Takes constant time if there are none.
std::vector<Instance*> ChooseKills(const InstanceSet& instances,
                                   const RunSpec* spec, Mode mode);

// The numbers of instances that an upgrade keeps until it is promoted.
struct Hold {
  int canaries = 0;
  // Outdated instances: all of them, unless the canaries need their capacity.
  int stable = 0;
};

// `stable` is the definition before the upgrade to `spec`.
Hold HoldOf(const RunSpec& spec, const RunSpec& stable);

// Like LaunchesNeeded and ChooseKills, for an upgrade that is not yet promoted.
Hold LaunchesNeeded(const InstanceSet& instances, const RunSpec& spec,
                    Hold hold);
std::vector<Instance*> ChooseKills(const InstanceSet& instances,
                                   const RunSpec& spec, Hold hold);

// True if there are exactly spec.instances instances, and all are available.
// Inactive instances do not count.
bool HasConverged(const InstanceSet& instances, const RunSpec& spec, Mode mode);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_ROLLOUT_H_
