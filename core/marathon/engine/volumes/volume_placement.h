// Where volumes let a new instance go, and why they keep it waiting.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_VOLUME_PLACEMENT_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_VOLUME_PLACEMENT_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/marathon/planning/matcher.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The instances of an app whose persistent volumes have no record.
std::vector<std::string> UnrecordedOf(const State& state,
                                      const std::string& spec_id);

// Why no named volume may be created yet in this term, or empty.
std::string UnheardObstacle(const State& state);

// Why the top-level group of `name` cannot have another volume, or empty.
std::string VolumeLimit(const State& state, const std::string& name);

// The index of a new instance of `spec` that may have its named volumes on
// `agent`, or no value. It is 0 unless `spec` HasReplicaVolumes.
std::optional<int> IndexAdmittedOn(const State& state, const RunSpec& spec,
                                   const Agent& agent);
// Why `spec` may not get empty persistent volumes now, or empty.
std::string ReservationObstacle(const State& state, const RunSpec& spec);

// What the queued instances of `workload` need of their volumes, or empty.
std::string VolumeWaitReason(const State& state, const Workload& workload);

// The apps that have to run on one agent, because they share volumes.
class VolumeSharers {
 public:
  // The users of `names`, the users of their other volumes, and so on.
  VolumeSharers(const State& state, std::vector<std::string> names);

  const std::vector<RunSpecPtr>& specs() const { return specs_; }
  // All their volumes, except those of other replicas.
  const std::set<std::string>& names() const { return names_; }
  // True if `offer` has room for all, suits their constraints, and keeps
  // replicas apart.
  bool Fit(const OpenOffer& offer, const MatchContext& context) const;
  // Lets Fit accept the host of another replica.
  void DisregardReplicas() { replicas_.clear(); }
  // True if one of their volumes is on that agent, or they have none and Fit.
  bool Prefer(const OpenOffer& offer, const MatchContext& context) const;

 private:
  const State& state_;
  std::vector<RunSpecPtr> specs_;
  std::vector<std::pair<RunSpecPtr, int>> replicas_;  // With their indexes.
  std::set<std::string> names_;
  std::vector<Matcher> matchers_;
  std::set<std::string> agents_;
  double cpus_ = 0;
  double mem_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_VOLUME_PLACEMENT_H_
