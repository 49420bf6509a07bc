// The user does what `mesos status` and `mesos why` advise, while the faults
// and defects still last. A command that fails is no longer advised.

#ifndef QUORATE_SIM_USER_MODEL_ADVICE_H_
#define QUORATE_SIM_USER_MODEL_ADVICE_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// This needs a calm cluster.
void FollowAdvice(Model& m);

// Runs an advised `line` that restarts a service of the project.
void RestartService(Model& m, Project& project, const std::string& line);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_ADVICE_H_
