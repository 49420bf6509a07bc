// Sends HTTP requests to a simulated master, as a load balancer or a monitor
// would.
//
//   HttpProbe probe(world, c.network());
//   EXPECT_NOW(probe.Get(master, "/health").status == 200);

#ifndef QUORATE_SCENARIOS_SUPPORT_HTTP_PROBE_H_
#define QUORATE_SCENARIOS_SUPPORT_HTTP_PROBE_H_

#include <string>

#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

class HttpProbe {
 public:
  struct Answer {
    int status = 0;  // 0 after a timeout or a failed connection.
    std::string location;
    std::string body;
  };

  // Runs on its own host. Both arguments must outlive the probe.
  HttpProbe(sim::World& world, sim::Network& network);

  // Runs the world until the response arrives or the request fails.
  Answer Get(const sim::Host& host, const std::string& target);

 private:
  sim::World& world_;
  sim::Host host_;
  int asked_ = 0;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SUPPORT_HTTP_PROBE_H_
