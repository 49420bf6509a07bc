// Serves a bridge's GET /metrics on --metrics_address, if that is set.

#ifndef QUORATE_PROD_CMD_BRIDGE_METRICS_PORT_H_
#define QUORATE_PROD_CMD_BRIDGE_METRICS_PORT_H_

#include <functional>
#include <memory>

#include "core/base/http/router.h"
#include "core/base/http/server.h"
#include "core/protocol/monitoring/exposition.h"
#include "core/security/auth/config.h"
#include "core/security/auth/perimeter/perimeter.h"
#include "io/environment.h"
#include "prod/cmd/bridge/flags.h"
#include "prod/cmd/bridge/marathon_link.h"

namespace quorate::prod::bridge {

class MetricsPort {
 public:
  using AddMetrics = std::function<void(monitoring::Exposition&)>;

  // The metrics are NAME_following_marathon, NAME_apps and those that
  // `add_more` adds. Ends the program `name` if it cannot listen. `link`
  // outlives the port.
  MetricsPort(const char* name, io::Environment& environment,
              const Flags& flags, const MarathonLink& link,
              AddMetrics add_more);

 private:
  http::Router router_{""};
  http::Server server_;
  const auth::Config config_;
  auth::Perimeter perimeter_;
  std::unique_ptr<io::Acceptor> acceptor_;
};

}  // namespace quorate::prod::bridge

#endif  // QUORATE_PROD_CMD_BRIDGE_METRICS_PORT_H_
