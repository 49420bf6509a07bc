// An ACME server, and the clients through which the Marathons reach it.

#ifndef QUORATE_SIM_CLUSTER_STACK_ACME_SERVER_H_
#define QUORATE_SIM_CLUSTER_STACK_ACME_SERVER_H_

#include <functional>
#include <string>

#include "core/marathon/ingress/acme_client.h"
#include "io/environment.h"

namespace quorate::sim::stack {

struct AcmeServer {
  // For MarathonOptions::new_acme_backend.
  marathon::AcmeBackend NewBackend(io::Environment& environment);

  // Called when an order begins. The result arrives some seconds later, but
  // DeadlineExceeded leaves the order pending for good.
  std::function<absl::StatusOr<marathon::IssuedCertificate>(
      const std::string& name, const std::string& thumbprint)>
      on_order;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_ACME_SERVER_H_
