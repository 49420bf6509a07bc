// A leader's allocations and demands just after it has made offers. They are
// computed from its tasks, executors and offers, not from its allocator's
// state.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_SHARING_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_SHARING_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/master/allocator/quota.h"
#include "io/clock.h"

namespace quorate::master {
class Cluster;
}
namespace quorate::registry {
class RegistryState;
}

namespace quorate::sim {

struct Sharing {
  using Scalars = allocator::Scalars;

  // A framework in one of its roles.
  struct Taker {
    std::string role;
    std::string framework;
    auto operator<=>(const Taker&) const = default;
  };
  struct Holding {
    Taker taker;
    std::string agent;
    Scalars all;
    Scalars unreserved;
    // The offer's number, from 1; 0 for a task or an executor.
    uint64_t offer = 0;
  };

  Scalars total;
  // `free` is unreserved and on connected agents. `offerable` is the part of it
  // on agents that have enough for an offer.
  Scalars free;
  Scalars offerable;
  std::map<std::string, Scalars> reserved;  // By top-level role.
  // The earlier holdings, followed by the new offers in the order of creation.
  std::vector<Holding> holdings;
  uint64_t first_new_offer = 0;
  std::set<Taker> line;  // The frameworks that want offers.
  std::map<std::string, double> weights;
  std::map<std::string, allocator::Quota> quotas;
  // The frameworks that decline offers for minutes, by id, with that time.
  std::map<std::string, io::Duration> long_filters;

  bool IsNew(const Holding& holding) const {
    return holding.offer != 0 && holding.offer >= first_new_offer;
  }
  // Whether some framework of a top-level role, or below it, wants offers and
  // cannot have declined them for long.
  bool Wants(const std::string& role) const;
  // Returns the amount that counts against the quota of a top-level role.
  int64_t Consumption(const std::string& role, const std::string& name) const;
  // Returns the amount by which the role falls short of its guarantee.
  int64_t Lacks(const std::string& role, const std::string& name) const;
};

// Returns "eng" for "eng/ci".
std::string TopLevelOf(const std::string& role);

// "…-O41" is the 42nd offer of its master.
uint64_t OfferNumber(const std::string& offer_id);

// The offers from `first_new_offer` on are new.
Sharing SharingOf(const master::Cluster& cluster,
                  const registry::RegistryState& registry,
                  uint64_t first_new_offer);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_SHARING_H_
