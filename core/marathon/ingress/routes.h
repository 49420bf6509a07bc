// The routes of load balancers, name servers and public certificates.

#ifndef QUORATE_CORE_MARATHON_INGRESS_ROUTES_H_
#define QUORATE_CORE_MARATHON_INGRESS_ROUTES_H_

#include <span>

#include "core/marathon/http/route.h"

namespace quorate::marathon {

namespace routes {

std::span<const Route> OfServices();
std::span<const Route> OfIngress();

}  // namespace routes

namespace handlers {

// services.cc
http::Response ListServices(const Call& call);

// balancers.cc
http::Response ListBalancers(const Call& call);
http::Response PutBalancer(const Call& call);
http::Response PutFloatingAddress(const Call& call);
http::Response DeleteFloatingAddress(const Call& call);
http::Response RetireBalancer(const Call& call);

}  // namespace handlers

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_ROUTES_H_
