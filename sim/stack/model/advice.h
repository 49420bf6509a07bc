// The user does what `mesos status` and `mesos why` advise, while the faults
// and defects still last. A command that fails is no longer advised.

#ifndef QUORATE_SIM_STACK_MODEL_ADVICE_H_
#define QUORATE_SIM_STACK_MODEL_ADVICE_H_

#include "sim/stack/model/model.h"

namespace quorate::sim::stack::model {

// This needs a calm cluster.
void FollowAdvice(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_STACK_MODEL_ADVICE_H_
