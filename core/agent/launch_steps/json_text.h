// Makes the functions of core/json/copy.h available in the agent's namespace,
// for compatibility. New code includes that header instead.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_JSON_TEXT_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_JSON_TEXT_H_

#include "core/json/copy.h"

namespace quorate::agent {

using json::CopyJson;
using json::CopyMembers;
using json::WriteStrings;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_JSON_TEXT_H_
