// Chooses the definition to which a rollback of an app or a pod returns.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROLLBACK_TARGET_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROLLBACK_TARGET_H_

#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// The kept definition that `current` replaced when it was first deployed, or
// null. Restarts and scaling do not count, nor do versions that were rolled
// back, so each rollback goes further back.
RunSpecPtr RollbackTargetOf(const Workload& workload, const RunSpec& current);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROLLBACK_TARGET_H_
