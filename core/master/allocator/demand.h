// What a framework wants to be offered, and why it may not get it.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_DEMAND_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_DEMAND_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/master/allocator/scalar_vector.h"
#include "io/clock.h"

namespace quorate::allocator {

// An offer must cover at least one of these vectors. Any amount satisfies an
// empty list.
using Minimums = std::vector<ScalarVector>;

// kMinOfferedCpus or kMinOfferedMem.
Minimums DefaultMinimums();

struct Requirements {
  // Null accepts all agents. For one agent, the answer changes only together
  // with its supply.
  std::function<bool(const std::string& agent_id)> accepts;
  // If set, these replace the allocator's minimums.
  std::optional<Minimums> minimums;
};

// A framework that wants offers for a role.
struct Demand {
  std::string framework_id;
  std::string role;
  bool takes_gpus = false;
  bool takes_remote = false;
  // Whether the framework accepts reservations that refine another reservation.
  bool takes_refinements = true;
  // May be null. Demands are equal only if they share this object.
  std::shared_ptr<const Requirements> requirements;

  friend bool operator==(const Demand&, const Demand&) = default;
};

// The reason why a demand gets no offer from one agent.
struct Verdict {
  enum class Reason {
    kEligible,  // The demand is served when its turn comes.
    kGpus,
    kRemoteRegion,
    kConstraints,
    kNothingFree,
    kBelowMinimum,
    kReservedForOthers,
    kQuotaLimit,
    kQuotaHeadroom,  // Held back for the guarantees of other roles.
    kFiltered,
    kOfferedToOthers,
  };
  Reason reason = Reason::kEligible;
  io::Instant until;  // The filter's expiry, for kFiltered.
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_DEMAND_H_
