// The public side of the sources' hooks. Load balancers take the calls on every
// host name, and add them to their reports (core/network/haproxy/hook_port.h).

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_HOOKS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_HOOKS_H_

#include <string>

#include "core/marathon/http/call.h"

namespace quorate::marathon {

// The URL at which a hosted Git server can call the hook of a project, such as
// "/shop". Its host name is the project's own or its team's, and has a public
// certificate or is about to get one. Empty if there is no such name.
std::string PublicHookUrl(const Call& call, const std::string& project_id,
                          const std::string& secret);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_HOOKS_H_
