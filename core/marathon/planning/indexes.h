// The choices that keep the indexes of an app or pod at 1 to `instances`.
// rollout.h decides how many instances come and go, and these say which.

#ifndef QUORATE_CORE_MARATHON_PLANNING_INDEXES_H_
#define QUORATE_CORE_MARATHON_PLANNING_INDEXES_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The index for the new instance `id`: that of its reservation, a free one, or
// else that of the instance which is next to go.
int NextIndex(const State& state, const RunSpec& spec, const std::string& id);

// Among the live instances of `configs`: those whose index a more useful one
// has, and those with the highest indexes beyond `wanted`. No value if one of
// them has no index.
std::optional<std::vector<Instance*>> ChooseExcessByIndex(
    const InstanceSet& instances, const RunSpec& spec, int wanted,
    std::initializer_list<Config> configs);

// The next replica beyond spec.instances to stop: one that already stops, or
// else the highest, and the primary last. Null if there is none.
Instance* NextScaledAway(const InstanceSet& instances, const RunSpec& spec);

// True if scaling down to `spec` would stop a working instance, and leave fewer
// than spec.instances that work.
bool StopsNeededIndex(const InstanceSet& instances, const RunSpec& spec);

// Appends up to `limit` instances of `bucket`, first those whose successor is
// available, and the primary last. Returns how many.
int TakeReplacedFirst(const InstanceSet& instances, const RunSpec& spec,
                      const InstanceSet::Bucket& bucket, int limit,
                      std::vector<Instance*>& victims);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_INDEXES_H_
