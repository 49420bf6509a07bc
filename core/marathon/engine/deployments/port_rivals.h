// A deployment stops the apps that it removes last, so a renamed app that binds
// a port without declaring it cannot start. If a new app crashes beside a
// removed one that may hold its port, that one is stopped on trial. It starts
// again if the new app fails without it too. With --literal_deployments, it
// keeps running, and the failure only names it.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_PORT_RIVALS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_PORT_RIVALS_H_

#include <string>

#include "core/marathon/engine/context.h"

namespace quorate::marathon {

// What to append to the message of that crash, or "".
std::string NamePortRival(Context& context, const Workload& workload,
                          const Instance& crashed);

// Begins or continues the trial. True if a removed app may have caused the
// crash, which then does not count against the definition of `workload`.
bool BlamePortRivals(Context& context, Workload& workload,
                     const Instance& crashed);

// Follows a failure that did count. Starts the removed apps again if the
// deployment is about to fail, or if the trial has lasted long enough.
void RestartPortRivals(Context& context, const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_PORT_RIVALS_H_
