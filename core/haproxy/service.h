// The names of core/discovery/service.h in the namespace of the load balancer.

#ifndef QUORATE_CORE_HAPROXY_SERVICE_H_
#define QUORATE_CORE_HAPROXY_SERVICE_H_

#include "core/discovery/service.h"

namespace quorate::haproxy {

using discovery::HealthCheck;
using discovery::InstancePort;
using discovery::MarathonInfo;
using discovery::Service;
using discovery::ServicePort;
using discovery::Services;
using discovery::ServingInstance;

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_SERVICE_H_
