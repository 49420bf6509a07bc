// C8, fairness: offers go to whoever is due by hierarchical dominant resource
// fairness. Of two that could both have an agent's resources the one that comes
// first has no greater share, by weight, where their roles part.
//
// Who may have refused as much of the agent lately is not compared with; nor is
// who has a quota, which has a say as well, or anybody as long as there are
// reservations, or just after the master was paused.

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
  // After which the resources of an agent are offered again, whatever simulated
  // frameworks say.
  static constexpr io::Duration kLongestFilter = std::chrono::seconds(6);

  // `world` outlives the checker; a violation fails its run.
  explicit FairShares(World& world) : world_(world) {}

  // Offers have just been made. `now` is the master's time: refusals last as
  // long by its clock, which stands still while it sleeps.
  void Check(absl::string_view who, io::Instant now, const Sharing& sharing);

  // How many times it was said who of two is due.
  uint64_t compared() const { return compared_; }

 private:
  using Offered = std::pair<Sharing::Taker, std::string>;  // And the agent.

  // Of one master: two may take themselves for the leader for a moment, and
  // neither hears what is refused to the other.
  class Memory {
   public:
    void NoteOffers(io::Instant now, const Sharing& sharing);
    bool MayHaveRefused(const Offered& offered,
                        const Sharing::Scalars& amounts) const;
    // Whether the number of its pauses has risen lately.
    bool CatchesUp(io::Instant now, uint64_t pauses);

   private:
    uint64_t pauses_ = 0;
    io::Instant resumed_;
    // What was on offer when it was last asked, and until when it was before.
    std::set<std::pair<Offered, Sharing::Scalars>> outstanding_;
    std::map<Offered, std::map<Sharing::Scalars, io::Instant>> past_;
  };

  World& world_;
  std::map<std::string, Memory> memories_;  // By the master's name.
  uint64_t compared_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_FAIR_SHARES_H_
