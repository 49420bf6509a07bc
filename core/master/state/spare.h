// Recognizes the registrations that their schedulers have left behind.

#ifndef QUORATE_CORE_MASTER_STATE_SPARE_H_
#define QUORATE_CORE_MASTER_STATE_SPARE_H_

#include <algorithm>

#include "core/master/state/cluster.h"

namespace quorate::master {

// Whether `framework` has no tasks, and its scheduler is connected under
// another id. That happens when a scheduler fails before it has stored its
// first id. Nothing waits for a spare, but it stays, because a backup may have
// its id.
inline bool IsSpare(const Cluster& cluster, const Framework& framework) {
  return !framework.connected() && framework.tasks.empty() &&
         std::ranges::any_of(cluster.frameworks(), [&](const auto& each) {
           const Framework& other = *each.second;
           return other.connected() &&
                  other.info.name() == framework.info.name() &&
                  other.info.principal() == framework.info.principal();
         });
}

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_SPARE_H_
