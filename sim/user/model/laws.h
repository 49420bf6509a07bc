// The laws that hold for every command and every kind of object. They know
// nothing of what a command means.
//
// * A failure states a true cause.
// * A refused command changes nothing, and neither does a dry run.
// * A dry run and the real run agree.
// * Repeating a command that has succeeded changes nothing, unless the manual
//   says that it does. That also holds if all hosts lose their power at the
//   instant of the success.
// * No command keeps a service from its volume for long.
//
// law_steps.cc has the laws that need several commands.

#ifndef QUORATE_SIM_USER_MODEL_LAWS_H_
#define QUORATE_SIM_USER_MODEL_LAWS_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// If `is_mistake`, the command may be refused with any code.
Exit RunUnderLaws(Model& m, const std::string& line, const std::string& input,
                  bool is_mistake);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_LAWS_H_
