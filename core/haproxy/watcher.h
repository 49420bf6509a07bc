// The names of core/discovery/watcher.h in the namespace of the load balancer.

#ifndef QUORATE_CORE_HAPROXY_WATCHER_H_
#define QUORATE_CORE_HAPROXY_WATCHER_H_

#include "core/discovery/watcher.h"
#include "core/haproxy/original_apps.h"
#include "core/haproxy/services.h"

namespace quorate::haproxy {

using discovery::MarathonAddress;
using discovery::Watcher;
using discovery::WatcherOptions;

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_WATCHER_H_
