// C8, quota:
//
// * No offer takes a role above a limit. It may be there for other reasons: the
//   limit was lowered, or agents came back with tasks of the role.
// * Nobody who has what it is guaranteed is offered what others lack of their
//   guarantees.
// * Guarantees are met within a few allocation cycles when they can be: a role
//   that lacks something that is free, and wants offers, gets one.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_QUOTA_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_QUOTA_H_

#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "sim/checkers/cluster/sharing.h"
#include "sim/world/world.h"

namespace quorate::sim {

class QuotaKept {
 public:
  // Seconds in which a leader runs: five cycles of the longest interval, after
  // the end of whatever the role's frameworks may have refused.
  static constexpr int kPatience = 16;

  // `world` outlives the checker; a violation fails its run.
  explicit QuotaKept(World& world) : world_(world) {}

  // Offers have just been made.
  void Offered(absl::string_view who, const Sharing& sharing);
  // Each second in which this leader runs, and makes offers at all.
  void Sample(absl::string_view who, const Sharing& sharing);

  // How many new offers have been checked against a quota.
  uint64_t checked() const { return checked_; }

 private:
  void CheckOffer(absl::string_view who, const Sharing& sharing,
                  const std::string& role, const std::string& name);

  World& world_;
  // For how many samples a top-level role has waited for its guarantee of a
  // resource.
  std::map<std::pair<std::string, std::string>, int> waiting_;
  uint64_t checked_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_QUOTA_H_
