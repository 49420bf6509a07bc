// Reads what the journal has written.

#ifndef QUORATE_CORE_MARATHON_STATE_STORAGE_LOAD_H_
#define QUORATE_CORE_MARATHON_STATE_STORAGE_LOAD_H_

#include "absl/status/status.h"
#include "core/coordination/store/store.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Fills the empty `state`. Its instances are unconfirmed, and its deployments
// have not yet locked their workloads. An error names the key that is at fault.
absl::Status LoadState(const store::State& stored, State& state);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_STORAGE_LOAD_H_
