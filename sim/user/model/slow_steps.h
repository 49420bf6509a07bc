// What happens on hosts that are short of CPU.

#ifndef QUORATE_SIM_USER_MODEL_SLOW_STEPS_H_
#define QUORATE_SIM_USER_MODEL_SLOW_STEPS_H_

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// A step: all programs of one host, or of every host, run late for a while.
bool SlowDownHosts(Model& m);

// Runs before any fault but that of the knob steps-lose-subscription.
void CheckRegistrations(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_SLOW_STEPS_H_
