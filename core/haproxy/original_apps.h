// The names of core/discovery/original_apps.h in the namespace of the load
// balancer.

#ifndef QUORATE_CORE_HAPROXY_ORIGINAL_APPS_H_
#define QUORATE_CORE_HAPROXY_ORIGINAL_APPS_H_

#include "core/discovery/original_apps.h"
#include "core/haproxy/service.h"

namespace quorate::haproxy {

using discovery::kOriginalAppsTarget;
using discovery::ParseOriginalApps;
using discovery::ServerResolver;

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_ORIGINAL_APPS_H_
