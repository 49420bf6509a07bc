#include "core/marathon/ingress/routes.h"

#include "core/marathon/ingress/certificates.h"

namespace quorate::marathon::routes {
namespace {

constexpr Route kServiceRoutes[] = {
    {"GET", "/v2/quorate/services", h::ListServices, kMonitorSome},
};

constexpr Route kIngressRoutes[] = {
    {"PUT", "/v2/quorate/acme", h::PutAcme, kAdministerAll, kBody},
    {"DELETE", "/v2/quorate/acme", h::DeleteAcme, kAdministerAll},
    {"GET", "/v2/quorate/certificates", h::ListCertificates, kMonitorSome},
    {"GET", "/v2/quorate/certificates/bundle", h::GetCertificateBundle,
     kMonitorAll},
    {"PUT", "/v2/quorate/floating-address", h::PutFloatingAddress,
     kAdministerAll, kBody},
    {"DELETE", "/v2/quorate/floating-address", h::DeleteFloatingAddress,
     kAdministerAll},
    {"GET", "/v2/quorate/balancers", h::ListBalancers, kMonitorAll},
    {"PUT", "/v2/quorate/balancers/{name}", h::PutBalancer, kMonitorAll, kBody},
    {"DELETE", "/v2/quorate/balancers/{name}", h::RetireBalancer,
     kAdministerAll},
};

}  // namespace

std::span<const Route> OfServices() { return kServiceRoutes; }

std::span<const Route> OfIngress() { return kIngressRoutes; }

}  // namespace quorate::marathon::routes
