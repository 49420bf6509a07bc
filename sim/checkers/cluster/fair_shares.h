// C8, fairness: offers follow hierarchical dominant resource fairness. If two
// frameworks could both receive an agent's resources, the one that is served
// first has no greater weighted share at the level where their roles diverge.
//
// The comparison skips a framework that may have declined as much of the agent
// recently, and a role with a quota, which also affects the order. Nothing is
// compared while there are reservations, or just after the master was paused.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_FAIR_SHARES_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_FAIR_SHARES_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "sim/checkers/cluster/sharing.h"
#include "sim/world/world.h"

namespace quorate::sim {

class FairShares {
 public:
  // Only the frameworks in Sharing::long_filters set longer filters.
  static constexpr io::Duration kLongestFilter = std::chrono::seconds(6);

  // `world` outlives the checker; a violation fails its run.
  explicit FairShares(World& world) : world_(world) {}

  // Call after offers were made. `now` is the master's time, because filters
  // expire by its clock, which stops while its host is suspended.
  void Check(absl::string_view subject, io::Instant now,
             const Sharing& sharing);

  // The number of pairs of frameworks that were compared.
  uint64_t compared() const { return compared_; }

 private:
  // A framework and an agent.
  using Offered = std::pair<Sharing::Taker, std::string>;

  // The past offers of one master. Two masters may briefly both act as leader,
  // and neither sees the other's filters.
  class Memory {
   public:
    void NoteOffers(io::Instant now, const Sharing& sharing);
    bool MayHaveRefused(const Offered& offered,
                        const Sharing::Scalars& amounts) const;
    // Returns true if `pauses` has increased recently.
    bool CatchesUp(io::Instant now, uint64_t pauses);

   private:
    uint64_t pauses_ = 0;
    io::Instant resumed_;
    // The offers outstanding at the last check, and when earlier offers ended.
    std::set<std::pair<Offered, Sharing::Scalars>> outstanding_;
    std::map<Offered, std::map<Sharing::Scalars, io::Instant>> past_;
  };

  World& world_;
  std::map<std::string, Memory> memories_;  // By the master's name.
  uint64_t compared_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_FAIR_SHARES_H_
