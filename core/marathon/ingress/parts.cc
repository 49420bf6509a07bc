#include "core/marathon/ingress/parts.h"

#include "core/base/http/url.h"
#include "core/marathon/engine/deployments/deployer.h"
#include "core/marathon/engine/instances/route_watch.h"

namespace quorate::marathon {

IngressParts::IngressParts(const EngineParts& engine, FloatingAddress& address,
                           Issuer* acme, io::Clock& clock, store::Store& store)
    : routes(engine.routes),
      withdrawals(engine.withdrawals),
      barriers(engine.deployer.name_servers()),
      network(engine.network),
      floating(address),
      issuer(acme),
      balancers(clock, &store),
      name_servers(clock, &store, "name-server:") {
  routes.set_list_balancers([this] {
    RouteWatch::Silences silences;
    for (const BalancerReports::Balancer& each : balancers.List())
      silences[each.name] = each.silence;
    for (const std::string& name : balancers.Awaited())
      silences[name] = BalancerReports::kLifetime;
    return silences;
  });
}

IngressParts::~IngressParts() { routes.set_list_balancers(nullptr); }

absl::Status IngressParts::RetireHost(const std::string& name) {
  absl::Status status = balancers.Retire(name);
  if (http::IsIpv4Address(name)) status.Update(name_servers.Retire(name));
  return status;
}

}  // namespace quorate::marathon
