// One running copy of an app or a pod, and the Mesos tasks that it consists of.
//
// An instance exists from the decision to launch it until its last task ends or
// it is expunged. A replacement has a new id, unless it runs on the same
// Reservation.

#ifndef QUORATE_CORE_MARATHON_STATE_INSTANCE_H_
#define QUORATE_CORE_MARATHON_STATE_INSTANCE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/run_spec.h"
#include "io/clock.h"

namespace quorate::marathon {

// The numbers are stored. Conditions from kFinished on are terminal.
enum class Condition : uint8_t {
  kStaging = 0,
  kStarting = 1,
  kRunning = 2,
  kKilling = 3,
  kUnreachable = 4,
  kUnreachableInactive = 5,  // Instances only: a replacement may be launched.
  kFinished = 6,
  kFailed = 7,
  kKilled = 8,
  kError = 9,
  kDropped = 10,
  kGone = 11,
  kUnknown = 12,
};

inline bool IsTerminal(Condition condition) {
  return condition >= Condition::kFinished;
}
// The name that events use, such as "Running".
absl::string_view ConditionName(Condition condition);
// "TASK_RUNNING".
absl::string_view TaskStateName(Condition condition);

// The agent of an instance, as its offer described it.
struct Agent {
  std::string id;
  std::string hostname;
  std::string ip;
  std::string region;  // Empty without a fault domain.
  std::string zone;
  std::map<std::string, std::string> attributes;
  int port = 0;  // 0 in the records of earlier releases.

  // The value of a constraint's field: a hostname, a region, a zone or an
  // attribute. Null if the agent has none.
  const std::string* Field(const std::string& field) const;
  // For people: the name in `mesos hosts`, or else `hostname`. Only the latter
  // can be dialed.
  const std::string& name() const;
  // Whether `word` is the agent's id, host name or name.
  bool IsCalled(const std::string& word) const;
  bool operator==(const Agent&) const = default;
};
using AgentPtr = std::shared_ptr<const Agent>;

// The results of one health check of one task.
struct HealthResult {
  // The index in App::health_checks; 0 for a pod's container.
  int check = 0;
  bool alive = false;
  int consecutive_failures = 0;
  std::optional<io::WallTime> first_success;
  std::optional<io::WallTime> last_success;
  std::optional<io::WallTime> last_failure;
  std::string last_failure_cause;
};

// The latest result of a task's `check`. At most one field is set.
struct CheckResult {
  std::optional<int> exit_code;
  std::optional<int> http_status;
  std::optional<bool> tcp_succeeded;
  bool passed() const {
    return exit_code == 0 || tcp_succeeded == true ||
           http_status.value_or(0) / 100 == 2;
  }
  bool operator==(const CheckResult&) const = default;
};

struct ReadinessResult {
  bool ready = false;
  // The last response, if the check has preserveLastResponse. 0 if none.
  int status = 0;
  std::string content_type;
  std::string body;
  // The instance is ready, but has yet to serve for its minimum uptime.
  bool awaits_uptime = false;
};

// The process of a task that its agent restarts in place.
struct TaskProcess {
  // The numbers are stored, and match launch_spec::ProcessReport.
  enum class State : uint8_t {
    kUp = 0,
    kDown = 1,
    kInHook = 2,
    kHookFailed = 3
  };
  State state = State::kUp;
  int restarts = 0;
  int failures = 0;  // The consecutive failures that led to a restart.
  std::optional<io::WallTime> restarted_at;
  std::string message;  // Describes the latest exit or failed hook.
  std::string rule;  // The agent's RestartRule. Empty if it does not restart.
  bool lacks_check = false;  // The image has no HEALTHCHECK, so probes pass.

  bool is_up() const { return state == State::kUp; }
  bool is_failing() const { return !is_up() && state != State::kInHook; }
  bool operator==(const TaskProcess&) const = default;
};

struct Task {
  std::string id;
  Condition condition = Condition::kStaging;
  std::optional<io::WallTime> started_at;
  io::WallTime updated_at;  // The last change of `condition`.
  std::string message;      // From the last status update.
  // One for each port definition, or for each port mapping or endpoint that has
  // a host port, in the order of the definition.
  std::vector<int> host_ports;
  std::vector<std::string> ip_addresses;  // An IPv6 address contains ':'.
  // Only the checks that have a result, ordered by HealthResult::check.
  std::vector<HealthResult> health;
  std::optional<CheckResult> check;
  // What the agent resolved the tag of a forced pull to. May be empty.
  std::string image_digest;
  // The agent's list of the image's VOLUMEs that nothing mounts.
  std::string unmounted_volumes;
  // When a primary check last began to pass.
  std::optional<io::WallTime> promoted_at;
  TaskProcess process;
  bool host_removed = false;  // Reconciliation has said so. Is not stored.
  bool host_unfit = false;    // Its launch has failed for that. Is not stored.
  // The refusal of an HTTP check within its grace period. It is not stored.
  std::string excused_failure;
};

// What an instance contributes to the capacity of its app or pod. The first
// four are "live": they count toward the desired number of instances.
enum class Availability : uint8_t {
  kFailing,      // Unhealthy, unreachable, or being killed by someone else.
  kPending,      // Not yet running, healthy and ready.
  kUnconfirmed,  // Its state predates the current subscription or leader.
  kAvailable,    // Running, healthy and ready.
  kInactive,     // See Instance::inactive.
  kStopping,     // Decommissioned, but its tasks have not ended.
  kLeaving,      // Available, but due to be replaced on another agent.
};

// The doubt about an instance that the master has not reported as unreachable.
enum class Suspicion : uint8_t {
  kNone,
  kSuspected,  // Its host does not answer the master, or Marathon's probes.
  kLost,       // Its agent is also long overdue at a new master.
};

struct Instance {
  std::string id;  // "shop_db.instance-<uuid>"
  // The definition that the instance was launched with, or a later one that it
  // adopted.
  RunSpecPtr spec;
  AgentPtr agent;
  io::WallTime staged_at;
  // One for an app. One for each container of a pod, in the same order.
  std::vector<Task> tasks;

  // Marathon has decided to kill it: its goal is "Decommissioned".
  bool decommissioned = false;
  std::optional<io::WallTime> unreachable_since;
  // The instance is unreachable or suspected, and a replacement may be
  // launched.
  bool inactive = false;
  // A deployment or a move launched it, and it has yet to pass its readiness
  // check, or to serve for its minimum uptime.
  bool awaits_readiness = false;
  std::optional<ReadinessResult> readiness;  // The response is not stored.

  // A drain or a rebalancing has asked to replace it on another agent.
  bool move_requested = false;
  // A move is requested, or the instance's agent is due for maintenance.
  // Maintenance is not stored, because the master repeats its notice.
  bool evacuating = false;

  // False until the master has reported on it during this subscription.
  bool confirmed = true;
  // False until each of Marathon's own checks has run under this leader.
  bool probed = true;

  // The ids of the instance's volumes. Its Reservation stores them.
  std::shared_ptr<const VolumeIds> volume_ids;

  Suspicion suspicion = Suspicion::kNone;  // kLost is stored as kSuspected.
  // The next three fields are not stored.
  // The number of consecutive probes for which its whole host was silent.
  int unanswered_probes = 0;
  // The instance is inactive, and is given up as soon as it has been replaced.
  bool expired = false;
  // The instance is unreachable, and an agent with another id now has the
  // address of its agent.
  bool address_reused = false;

  // Counts from 1, and passes to its replacement. 0 unless `spec` IsIndexed.
  int index = 0;
  // The instance ran before `spec` took effect. Not stored.
  bool predates_spec = false;
  // A backup has frozen the instance, or is about to. Not stored.
  bool paused = false;
  // The instance does not yet listen on the ports on which its predecessor
  // listened.
  bool awaits_ports = false;
  // An awaited port that is still closed, or that was given up.
  int closed_port = 0;
  int slot = 0;  // See slots.h.
  // The TCP ports of a service's process, if its agent has told them. Not
  // stored.
  std::optional<std::set<int>> open_ports;

  Condition condition() const;
  // True if every health check has a result that is alive, and false if one is
  // not alive. No value without health checks, or while a result is missing.
  std::optional<bool> healthy() const;
  // True if its health and readiness checks allow it to get traffic. It becomes
  // available only after any minimum uptime.
  bool PassesChecks() const;
  Availability availability() const;
  // True if it has served, and all that speaks against it is that the master or
  // Marathon cannot reach its host. Its clients may still reach it.
  bool MayStillServe() const;
};

// True if the instance mounts the named volume.
bool UsesVolume(const Instance& instance, const std::string& name);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_INSTANCE_H_
