// The names of core/discovery/services.h in the namespace of the load balancer.

#ifndef QUORATE_CORE_HAPROXY_SERVICES_H_
#define QUORATE_CORE_HAPROXY_SERVICES_H_

#include "core/discovery/services.h"
#include "core/haproxy/service.h"

namespace quorate::haproxy {

using discovery::EncodeServices;
using discovery::IsIpv4Address;
using discovery::ParseHealthCheck;
using discovery::ParseServices;
using discovery::PortOf;

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_SERVICES_H_
