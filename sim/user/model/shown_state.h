// What all GET routes of all servers show. The routes come from the servers'
// own tables, and their parameters from the other answers.

#ifndef QUORATE_SIM_USER_MODEL_SHOWN_STATE_H_
#define QUORATE_SIM_USER_MODEL_SHOWN_STATE_H_

#include <functional>
#include <string>

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack::model {

// Returns a line for each value that was shown before `event`, and does not
// return after it. The work of schedules is left out.
std::string ChangesAfter(Stack& stack, ApiClient& client, io::Random& random,
                         const std::function<void()>& event);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_SHOWN_STATE_H_
