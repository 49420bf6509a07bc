// C8, quota:
//
// * No offer takes a role above a limit. A role may exceed it for other
//   reasons: the limit was lowered, or agents came back with its tasks.
// * A role whose guarantee is met is not offered resources that other roles
//   need for their guarantees.
// * Guarantees are met within a few allocation cycles if possible: a role that
//   lacks a free resource and wants offers gets an offer.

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
  // How long a guarantee may stay unmet, in seconds during which a leader runs:
  // five of the longest allocation intervals after the role's filters expire.
  static constexpr int kWaitLimit = 16;

  // `world` outlives the checker; a violation fails its run.
  explicit QuotaKept(World& world) : world_(world) {}

  // Call after offers were made.
  void Offered(absl::string_view subject, const Sharing& sharing);
  // Call once per second while this leader runs and makes offers.
  void Sample(absl::string_view subject, const Sharing& sharing);

  // How many new offers have been checked against a quota.
  uint64_t checked() const { return checked_; }

 private:
  void CheckOffer(absl::string_view subject, const Sharing& sharing,
                  const std::string& role, const std::string& name);

  World& world_;
  // For how many samples a top-level role has waited for its guarantee of a
  // resource.
  std::map<std::pair<std::string, std::string>, int> waiting_;
  uint64_t checked_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_QUOTA_H_
