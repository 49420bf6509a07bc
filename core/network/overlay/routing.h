// Chooses the backends that get a host's new connections, and those whose open
// connections end. Pure.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_ROUTING_H_
#define QUORATE_CORE_NETWORK_OVERLAY_ROUTING_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/network/overlay/reachability.h"
#include "core/network/overlay/table.h"

namespace quorate::overlay {

class Routing {
 public:
  struct Exclusions {
    // The host's own processes, such as its balancer, cannot connect to these.
    std::vector<Address> refused;
    // The addresses and subnets whose connections are reset.
    std::vector<Address> reset;
  };

  // Must be called for each change of the table.
  void OnChange(const Entry& before, const Entry& after);
  // Returns the keys of the services whose choice may have changed.
  std::set<std::string> SetVerdicts(ReachMap verdicts);

  bool IsBackend(Address address) const { return services_.contains(address); }
  std::vector<Address> BackendsIn(Address subnet) const;
  Reach ReachOf(Address address) const;
  // The backends with the best Reach. If all seem to be down,
  // the fault may be in the probes, and all are tried.
  std::vector<Address> Choose(const Service& service) const;
  Exclusions Exclude(const Table& table) const;

 private:
  std::vector<Address> BackendsAt(Address address_or_subnet) const;
  Reach WorstInUse(const Service& service) const;

  std::map<Address, std::set<std::string>> services_;  // Keys, by backend.
  ReachMap verdicts_;
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_ROUTING_H_
