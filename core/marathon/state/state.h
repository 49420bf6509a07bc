// The state of the leading Marathon. Everyone may read it, but each base
// struct names the one part of the engine that changes its members.

#ifndef QUORATE_CORE_MARATHON_STATE_STATE_H_
#define QUORATE_CORE_MARATHON_STATE_STATE_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/catalog/catalog.h"
#include "core/marathon/state/agent_table.h"
#include "core/marathon/state/definition_sizes.h"
#include "core/marathon/state/deployment.h"
#include "core/marathon/state/reservation.h"
#include "core/marathon/state/revisions.h"
#include "core/marathon/state/volume_copy.h"
#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// Owned by engine/deployments.
struct DeploymentRecords {
  static constexpr size_t kMaxOutcomes = 1000;

  // Returns null if there is none.
  const DeploymentOutcome* FindOutcome(absl::string_view deployment_id) const;

  Catalog catalog;
  // The running deployments, by id.
  std::map<std::string, Deployment, std::less<>> deployments;
  std::deque<DeploymentOutcome> outcomes;  // Oldest first.
  std::deque<ChangePtr> changes;  // The latest --zk_max_versions, oldest first.
  DefinitionSizes sizes;
  // The sizes of the `changes` that this leader has made, by version.
  std::map<Version, size_t> change_sizes;
};

// Owned by engine/volumes.
struct VolumeRecords {
  // The reservations of an app that are neither retained nor being released,
  // oldest first.
  std::vector<const Reservation*> ReservationsOf(absl::string_view id) const;
  // The reservations that a deleted app with this id has left, oldest first.
  std::vector<const Reservation*> RetainedOf(absl::string_view id) const;
  // The current copy of a named volume, or null.
  const VolumeCopy* FindVolume(absl::string_view name) const;
  // The current and spare copies of the named volume.
  std::vector<const VolumeCopy*> CopiesOf(absl::string_view name) const;

  // By id. A reservation that is retained or being released may outlive its
  // workload.
  std::map<std::string, Reservation, std::less<>> reservations;
  std::map<std::string, VolumeCopy, std::less<>> volume_copies;  // By id.
  UnrecordedVolumes unrecorded;
};

class State : public DeploymentRecords, public VolumeRecords {
 public:
  // All return null if there is none.
  const Workload* FindWorkload(absl::string_view id) const;
  Workload* FindWorkload(absl::string_view id);
  const Instance* FindByTask(const std::string& task_id) const;
  Instance* FindByTask(const std::string& task_id);

  // Creates the workload if it does not exist.
  Workload& WorkloadFor(const std::string& id);
  // The workload that holds `instance`.
  Workload& WorkloadOf(const Instance& instance);

  Instance& AddInstance(Instance instance);
  void RemoveInstance(const Instance& instance);
  size_t task_count() const { return by_task_.size(); }

  std::string framework_id;  // Empty before the first subscription.
  // Has an entry for every id of catalog.specs().
  std::map<std::string, Workload, std::less<>> workloads;
  // The roles that the master refuses Marathon, with its reasons. Not stored.
  std::map<std::string, std::string> refused_roles;
  AgentTable agents;
  // The names of the masters' secrets, once the masters have sent them. Not
  // stored.
  std::optional<std::set<std::string>> stored_secrets;
  // Owned by projects. Each id of catalog.specs() has a tree, and so has
  // each service in a project's versions.
  RevisionTrees revisions;

 private:
  std::unordered_map<std::string, Instance*> by_task_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_STATE_H_
