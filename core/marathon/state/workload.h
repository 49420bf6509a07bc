// All that the scheduler keeps for one app or pod.

#ifndef QUORATE_CORE_MARATHON_STATE_WORKLOAD_H_
#define QUORATE_CORE_MARATHON_STATE_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/backoff.h"
#include "core/marathon/state/instance_set.h"
#include "core/marathon/state/offer_statistics.h"
#include "core/marathon/state/service_record.h"
#include "io/clock.h"

namespace quorate::marathon {

struct TaskFailure {
  std::string task_id;
  std::string agent_id;
  std::string host;
  Condition condition = Condition::kFailed;
  std::string message;
  io::WallTime time;
  Version version;
  bool host_removed = false;  // As in Task.
};

// An entry of the launch queue.
struct QueueEntry {
  int count = 0;  // The instances that could be launched now; positive.
  io::WallTime since;
  OfferStatistics offers;
  // What to launch: the active definition, or the stable one of a Canary.
  RunSpecPtr spec;
  // The master's explanation of a long wait. May be empty.
  std::string lack_of_room;
  io::Instant began = {};  // `since`, on the monotonic clock.
};

// An upgrade that waits for a promotion after its first new instances.
struct Canary {
  // The numbers are stored.
  enum class Phase {
    kStarting = 0,
    kHeld = 1,  // The canaries have all been available.
    kPromoted = 2,
  };
  Phase phase = Phase::kStarting;
  io::WallTime promoted_at;
  // The definition before the upgrade. Until the promotion, it replaces the old
  // instances that fail. Not stored: the deployment has it.
  RunSpecPtr stable;
};

// The images that a configuration ran with when an upgrade began to replace it.
struct PinnedImages {
  ConfigId config;
  std::vector<std::string> digests;  // Task::image_digest of each task.
};

// The connected agents, by id, as an app that runs on every agent sees them.
struct AgentSelection {
  // The host names of the agents that should have an instance.
  std::map<std::string, std::string> open;
  // These take no tasks, because of a drain or of maintenance.
  std::set<std::string> closed;
  std::set<std::string> unfit;  // A constraint excludes these.
};

// The uploaded files that one replica has changed, and the agent that has them.
struct WrittenUploads {
  std::string agent_id;
  // Those of the uploads, by their paths.
  std::map<std::string, std::string> digests;
  bool operator==(const WrittenUploads&) const = default;
};

// A workload exists while its id is in the catalog, is locked by a deployment,
// or has instances. Its definitions belong to engine/deployments, and its
// instances to engine/instances.
//
// Programs initialize it with designators, so its members keep their order and
// cannot move into one struct for each owner.
struct Workload {
  // True while the number of new instances is limited to the canaries.
  bool AwaitsPromotion() const {
    return replacing && canary && canary->phase != Canary::Phase::kPromoted;
  }
  // The number of instances that should run now.
  int Wanted() const;
  // The number of instances that the catalog's definition asks for. That
  // definition may not be active yet.
  int Wanted(const RunSpec& spec) const {
    return active && active->version == spec.version ? Wanted()
                                                     : spec.instances;
  }
  // `active`, without the instances that have finished for good.
  RunSpecPtr Target() const;
  // A run that has succeeded stands for those of all earlier configurations.
  bool HasCompleted() const {
    return active && active->config <= completed_config;
  }

  std::string id;
  // The definition that instances are launched from and whose instance count is
  // maintained. It differs from the catalog's until the deployment reaches the
  // step for this id. Null means that no instance should run.
  RunSpecPtr active;
  // The latest --zk_max_versions definitions, and older ones still in use.
  std::map<Version, RunSpecPtr> versions;
  InstanceSet instances;
  // When the supervisor last looked at this workload. Not stored.
  io::WallTime evaluated_at;

  // ---- Owned by engine/deployments ----
  // The deployment that locks this id. Empty if there is none.
  std::string deployment_id;
  // True while the current step of that deployment acts on this id.
  bool deploying = false;
  // True while that action replaces the outdated instances.
  bool replacing = false;
  // True from the start of that action to the end of the deployment, if the
  // failure of a new instance fails the deployment.
  bool verifying = false;

  // ---- Owned by engine/rules and engine/deployments ----
  // Describes the failure of a new instance that fails the deployment, which
  // ends in the same turn.
  std::string rejection;
  // Its cause as in client/causes.h, or empty if an instance has failed.
  std::string rejection_code;
  // The task whose output may explain why the deployment fails in this turn.
  std::optional<TaskFailure> culprit;

  // ---- Owned by engine/deployments ----
  // Set while a deployment with canaries locks this id.
  std::optional<Canary> canary;

  // ---- Owned by engine/placement ----
  // The ids of the agents that a rebalancing has chosen for the next launches.
  std::vector<std::string> destinations;
  // The slots of the instances whose homes are the destinations.
  std::set<int> vacated_slots;

  // ---- Owned by engine/instances ----
  std::optional<TaskFailure> last_failure;
  Backoff backoff;
  // When the back-off delay last grew. Instances that were launched before that
  // are of the same round, and their failures do not make it grow again.
  io::WallTime backoff_grew_at;
  // Consecutive task failures of the active configuration.
  int failures = 0;
  // All task failures since this leader was elected. Not stored.
  int64_t total_failures = 0;
  // QUORATE_MAX_FAILURES was reached, so nothing is launched. A deployment of
  // this id or Engine::ResetDelay resumes launching.
  bool suspended = false;
  // The tasks that are being killed because they belong to no instance, as
  // after a restore. Not stored.
  std::set<std::string> unknown_tasks;

  // ---- Owned by engine/placement ----
  // From this time on, a new instance may share an agent with an outdated one
  // despite UNIQUE or MAX_PER, and may go elsewhere than to `destinations`. No
  // value while the preferred agents are found.
  std::optional<io::Instant> shares_from;

  // Null unless instances wait to be launched. `active` is set if this is.
  std::unique_ptr<QueueEntry> queue;

  // ---- Owned by engine/rules ----
  std::optional<PinnedImages> pinned_images;

  // ---- Owned by engine/instances ----
  // How long the latest instance to pass a readiness check had run by then.
  std::optional<io::Duration> time_to_readiness;

  // ---- Owned by engine/rules ----
  // The latest configuration that has run to its end as a one-shot app, or that
  // a deployment has brought to every agent.
  Version completed_config;
  // The instances of the active configuration that have exited with 0, and are
  // not replaced.
  int finished_runs = 0;
  // The latest replaced configuration that had finished runs, and their number.
  // A rollback to that configuration does not run them again.
  Version finished_config;
  int finished_config_runs = 0;
  // True if the active configuration may end, and found working instances.
  bool replaces_working = false;

  // The next three fields are for an app that runs on every agent. This one has
  // no value until the master has listed the agents, and is not stored.
  std::optional<AgentSelection> agents;
  // The open agents without an instance at the last evaluation. Not stored.
  std::set<std::string> vacant;
  // The agents where an upgrade has stopped the instance, until its replacement
  // is available.
  std::set<std::string> vacated;

  // ---- Owned by engine/deployments ----
  std::string image_wait;  // Why an upgrade waits for its image. Not stored.
  // The version that created a Compose service. No value if it was created as
  // an app, which is also how release 3.1 has stored its services.
  std::optional<Version> created_at;
  // Only its Compose file decides whether a service is restarted after an exit
  // with 0. False in the records of releases before 4.0; such a service goes on
  // being restarted for as long as its file has the key `deploy`.
  bool restarts_as_written = false;

  // ---- Owned by engine/instances ----
  ServiceRecord service_record;

  // ---- Owned by engine/instances ----
  // When a one-shot app has last succeeded. No value if 3.4 has run it.
  std::optional<io::WallTime> completed_at;

  // ---- Owned by engine/volumes ----
  std::map<int, WrittenUploads> written_uploads = {};  // By slot.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_WORKLOAD_H_
