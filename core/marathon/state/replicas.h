// The primary among the instances of an app, and the budget of stops that
// upgrades, drains, moves and backups share.
//
// Each of them takes a replica in the turn in which it has counted the
// available ones, so two of them cannot take the same spare replica.

#ifndef QUORATE_CORE_MARATHON_STATE_REPLICAS_H_
#define QUORATE_CORE_MARATHON_STATE_REPLICAS_H_

#include "core/marathon/state/instance_set.h"

namespace quorate::marathon {

// The instance that its primary check selects, or null. Of several that pass,
// it is the one that began last. One whose results no longer arrive, because it
// is stopping or out of reach, stays the primary until another one passes.
const Instance* PrimaryOf(const InstanceSet& instances);

// True if only the primary gets connections. During an upgrade that adds or
// removes the check, all instances get them.
bool RoutesToPrimary(const InstanceSet& instances);

// True if the instance is available, and no drain or backup has claimed it.
bool IsDependable(const Instance& instance);
int CountDependable(const InstanceSet& instances);

// The instance that has this index, or null. A live one takes precedence.
const Instance* InstanceAt(const InstanceSet& instances, int index);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_REPLICAS_H_
