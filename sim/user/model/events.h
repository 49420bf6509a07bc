// The invariants that are checked whenever a process starts or ends, and as
// time passes.

#ifndef QUORATE_SIM_USER_MODEL_EVENTS_H_
#define QUORATE_SIM_USER_MODEL_EVENTS_H_

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// The world must not run after `m` is destroyed.
void WatchEvents(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_EVENTS_H_
