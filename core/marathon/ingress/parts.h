// What Marathon keeps for its load balancers and name servers: their reports,
// their shared address and the public certificates.

#ifndef QUORATE_CORE_MARATHON_INGRESS_PARTS_H_
#define QUORATE_CORE_MARATHON_INGRESS_PARTS_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/store/store.h"
#include "core/marathon/engine/extension.h"
#include "core/marathon/ingress/balancer_reports.h"
#include "core/marathon/ingress/floating_address.h"
#include "io/clock.h"

namespace quorate::marathon {

class Issuer;
class NameServers;

struct IngressParts {
  // All arguments outlive this object.
  IngressParts(const EngineParts& engine, FloatingAddress& address,
               Issuer* acme, io::Clock& clock, store::Store& store);
  IngressParts(const IngressParts&) = delete;
  IngressParts& operator=(const IngressParts&) = delete;
  ~IngressParts();

  // Retires a load balancer. An address also stands for its name server.
  absl::Status RetireHost(const std::string& name);

  // These four are the engine's, and act on the reports.
  RouteWatch& routes;
  WithdrawalWatch& withdrawals;
  NameServers& barriers;
  NetworkPublisher& network;

  FloatingAddress& floating;
  Issuer* const issuer;  // Null without an ACME client.
  BalancerReports balancers;
  BalancerReports name_servers;
  // Gets each call of a hook that a load balancer has taken.
  std::function<void(const std::string&)> on_hook_call = [](const auto&) {};
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_PARTS_H_
