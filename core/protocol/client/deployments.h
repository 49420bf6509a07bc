// Marathon's summaries of apps and pods, its dry runs and its deployments.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_DEPLOYMENTS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_DEPLOYMENTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct TaskFailure {
  std::string task_id;
  std::string state;
  std::string host;
  std::string agent_id;
  std::string message;
  std::string timestamp;

  void Read(const Field& in);
};

struct Canary {
  std::string state;  // "starting", "held" or "promoted".
  bool stable_fails = false;
  std::optional<int64_t> promote_after_seconds;
  std::vector<std::string> task_ids;  // Empty after the promotion.

  void Read(const Field& in);
};

// Whether a Compose service works.
struct ServiceVerdict {
  std::string state;  // "starting", "serving", "failed" or "unknown".
  std::string cause;
  int64_t port = 0;
  std::optional<int64_t> seconds_left = {};

  // True if further waiting is of no use.
  bool has_expired() const { return state == "failed" || seconds_left == 0; }
  void Read(const Field& in);
};

// An app or a pod.
struct AppSummary {
  std::string id;
  std::string status;
  // "app" or "pod"; empty while it is being removed.
  std::string kind;
  int64_t instances = 0;
  int64_t running = 0;
  bool has_health_checks = false;
  int64_t healthy = 0;
  int64_t unhealthy = 0;
  int64_t staged = 0;
  int64_t outdated = 0;
  std::string deployment_id;
  std::string reason;    // What it waits for.
  std::string obstacle;  // Why no instance can start.
  std::vector<std::string> warnings;
  std::optional<Canary> canary;
  std::optional<TaskFailure> last_failure;
  std::vector<std::string> suspected_task_ids;  // Their hosts are silent.
  // The instances of a service that are unhealthy or keep restarting.
  int64_t unsettled = 0;
  // While a Compose service is deployed, where a new instance answers already.
  std::vector<std::string> answers_at = {};
  // The instances that count as healthy only because their image has no check.
  int64_t unchecked = 0;
  std::optional<ServiceVerdict> verdict = {};
  std::vector<std::string> codes = {};  // One for each of `warnings`.
  std::string queue_cause = {};
  // Whether a Compose service has served with its present definition. Releases
  // before 4.0 do not say.
  std::optional<bool> has_worked = {};

  void Read(const Field& in);
};

// /v2/quorate/apps.
struct AppList {
  static constexpr char kSubject[] = "Marathon's list of apps";

  std::vector<AppSummary> apps;

  void Read(const Field& in);
};

struct FieldChange {
  std::string path;
  json::Value before;
  json::Value after;
  std::string file;  // The mounted path, if only its content has changed.

  void Read(const Field& in);
};

// /v1/scheduler/dry-run.
struct JobChange {
  static constexpr char kSubject[] = "Chronos' dry run";

  std::vector<FieldChange> fields;

  void Read(const Field& in);
};

// The change of an app, a pod or a group.
struct Change {
  std::string id;
  // "create", "delete", "restart", "scale", ...
  std::string kind;
  bool resident = false;
  // How long its volumes are kept after a deletion.
  int64_t volume_retention_seconds = 0;
  std::vector<FieldChange> fields;
  std::vector<std::string> warnings;
  // It ends the job of a scheduled service. Release 3.5 does not say.
  bool deletes_job = false;
  bool stops_job = false;

  bool DestroysVolumes() const {
    return resident && kind == "delete" && volume_retention_seconds == 0;
  }
  void Read(const Field& in);
};

struct StepAction {
  std::string name;
  std::string id;
  bool is_pod = false;

  void Read(const Field& in);
};

struct Step {
  std::vector<StepAction> actions;

  void Read(const Field& in);
};

// The answer to a request with dryRun=true.
// Files that a definition names, and that have not been uploaded.
struct MissingFiles {
  std::string app_id;
  std::string container_path;
  std::string digest;

  void Read(const Field& in);
};

struct Consequence {
  std::string kind;  // "outage" or "data".
  std::string id;
  std::string message;

  void Read(const Field& in);
};

struct DryRun {
  static constexpr char kSubject[] = "Marathon's dry run";

  std::vector<Change> changes;
  std::vector<Change> groups;
  std::vector<Step> steps;
  std::vector<std::string> locked_by;
  std::vector<MissingFiles> missing_files;
  // The ids and warnings of admission, also for unchanged definitions.
  std::vector<Change> warned;
  std::vector<Consequence> consequences = {};

  void Read(const Field& in);
};

struct AcceptedChange {
  static constexpr char kSubject[] = "Marathon's answer to the change";

  std::string deployment_id;

  void Read(const Field& in);
};

// An item of /v2/deployments.
struct Deployment {
  std::string id;
  std::vector<std::string> affected;  // Apps and pods.

  void Read(const Field& in);
};

// /v2/deployments/ID.
struct DeploymentPlan {
  static constexpr char kSubject[] = "Marathon's plan of the deployment";

  std::vector<Step> steps;

  void Read(const Field& in);
};

// /v2/quorate/deployments/ID.
struct DeploymentProgress {
  static constexpr char kSubject[] = "Marathon's report on the deployment";

  // "running", "succeeded", "failed" or "cancelled".
  std::string state;
  int64_t current_step = 0;
  int64_t total_steps = 0;
  std::vector<AppSummary> actions;  // The apps of the current step.
  std::string reason;
  std::string rollback_id;  // The deployment that undoes this one.
  // The task whose output may explain a failure, or empty.
  std::string task_id;
  std::string agent_id;
  std::string rollback_of;              // The deployment that this one undoes.
  std::vector<std::string> codes = {};  // The causes of a failure.

  bool is_running() const;
  void Read(const Field& in);
};

struct Balancer {
  std::string name;
  bool reporting = false;
  int64_t silent_seconds = 0;
  uint64_t problems = 0;
  std::string address;  // Empty if it cannot take the floating address.
  // "holds IP", "stands by for IP", an error, or empty.
  std::string floating;

  void Read(const Field& in);
};

// /v2/quorate/balancers.
struct BalancerList {
  static constexpr char kSubject[] = "Marathon's list of load balancers";

  std::vector<Balancer> balancers;
  std::string floating_address;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_DEPLOYMENTS_H_
