// A deployment stops the apps that it removes last, so a renamed app that binds
// a port without declaring it cannot start. If a new app crashes beside a
// removed one that may hold its port, the failure names that app. It is not
// stopped, because a wrong guess would interrupt a working app.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_PORT_RIVALS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_PORT_RIVALS_H_

#include <string>

#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

// What to append to the message of that crash, or "".
std::string NamePortRival(Context& context, const Workload& workload,
                          const Instance& crashed);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_PORT_RIVALS_H_
