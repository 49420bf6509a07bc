// Compares the servers of a load balancer with Marathon's state:
//
// * an instance never gets traffic before a leader has found it healthy;
// * no two apps have the same service port, given that none names one;
// * once all is quiet, exactly the healthy instances get traffic.
//
// It covers the first port of the apps that have the label HAPROXY_GROUP.

#ifndef QUORATE_SIM_CHECKERS_MARATHON_BACKENDS_H_
#define QUORATE_SIM_CHECKERS_MARATHON_BACKENDS_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/state/state.h"
#include "io/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Backends {
 public:
  using Servers = std::map<int, std::set<io::Endpoint>>;  // By service port.

  explicit Backends(World& world) : world_(world) {}

  // Call after each event in which a leader ran.
  void Observe(const marathon::State& state);
  // Call after each change of the load balancer.
  void Check(const Servers& servers);
  // Empty if `servers` are those that `state` calls for.
  static std::string Unsettled(const marathon::State& state,
                               const Servers& servers);

 private:
  World& world_;
  std::set<io::Endpoint> once_healthy_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_MARATHON_BACKENDS_H_
