#include "core/protocol/client/deployments.h"

namespace quorate::client {

void TaskFailure::Read(const Field& in) {
  in.Required("taskId", task_id);
  in.Required("state", state);
  in.Optional("host", host);
  in.Optional("slaveId", agent_id);
  in.Optional("message", message);
  in.Optional("timestamp", timestamp);
}

void Canary::Read(const Field& in) {
  in.Required("state", state);
  in.Optional("stableFails", stable_fails);
  in.Optional("promoteAfterSeconds", promote_after_seconds);
  in.Optional("taskIds", task_ids);
}

void ServiceVerdict::Read(const Field& in) {
  in.Required("state", state);
  in.Optional("cause", cause);
  in.Optional("port", port);
  in.Optional("secondsLeft", seconds_left);
}

void AppSummary::Read(const Field& in) {
  in.Required("id", id);
  // A client that follows a deployment needs neither status nor counts.
  in.Optional("status", status);
  in.Optional("kind", kind);
  in.RequiredIf(!status.empty(), "instances", instances);
  in.RequiredIf(!status.empty(), "running", running);
  in.Optional("hasHealthChecks", has_health_checks);
  in.RequiredIf(has_health_checks, "healthy", healthy);
  in.Optional("unhealthy", unhealthy);
  in.Optional("staged", staged);
  in.Optional("outdated", outdated);
  in.Optional("unsettled", unsettled);
  in.Optional("unchecked", unchecked);
  in.Optional("answersAt", answers_at);
  in.Optional("deploymentId", deployment_id);
  in.Optional("reason", reason);
  in.Optional("obstacle", obstacle);
  in.Optional("warnings", warnings);
  in.Optional("canary", canary);
  in.Optional("verdict", verdict);
  in.Optional("codes", codes);
  in.Optional("queueCause", queue_cause);
  in.Optional("hasWorked", has_worked);
  in.Optional("suspectedTaskIds", suspected_task_ids);
  in.Optional("lastTaskFailure", last_failure);
}

void AppList::Read(const Field& in) { in.Required("apps", apps); }

void FieldChange::Read(const Field& in) {
  in.Required("path", path);
  in.Optional("before", before);
  in.Optional("after", after);
  in.Optional("file", file);
}

void JobChange::Read(const Field& in) { in.Required("fields", fields); }

void Change::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("resident", resident);
  in.RequiredIf(resident, "change", kind);
  in.Optional("fields", fields);
  in.Optional("warnings", warnings);
  in.Optional("deletesJob", deletes_job);
  in.Optional("stopsJob", stops_job);
}

void StepAction::Read(const Field& in) {
  in.Required("action", name);
  is_pod = in.Has("pod");
  in.Required(is_pod ? "pod" : "app", id);
}

void Step::Read(const Field& in) { in.Required("actions", actions); }

void MissingFiles::Read(const Field& in) {
  in.Required("appId", app_id);
  in.Required("containerPath", container_path);
  in.Required("digest", digest);
}

void Consequence::Read(const Field& in) {
  in.Required("kind", kind);
  in.Required("id", id);
  in.Required("message", message);
}

void DryRun::Read(const Field& in) {
  in.Required("changes", changes);
  for (Change& change : changes) {
    in.Optional("volumeRetentionSeconds", change.volume_retention_seconds);
  }
  in.Optional("groups", groups);
  in.Optional("steps", steps);
  in.Optional("lockedBy", locked_by);
  in.Optional("missingFiles", missing_files);
  in.Optional("warnings", warned);
  in.Optional("consequences", consequences);
}

void AcceptedChange::Read(const Field& in) {
  in.Required("deploymentId", deployment_id);
}

void Deployment::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("affectedApps", affected);
  in.Optional("affectedPods", affected);
}

void DeploymentPlan::Read(const Field& in) { in.Required("steps", steps); }

void DeploymentProgress::Read(const Field& in) {
  in.Required("state", state);
  in.Optional("currentStep", current_step);
  in.Optional("totalSteps", total_steps);
  in.RequiredIf(is_running(), "actions", actions);
  in.Optional("reason", reason);
  in.Optional("rollbackId", rollback_id);
  in.Optional("taskId", task_id);
  in.Optional("agentId", agent_id);
  in.Optional("codes", codes);
  in.Optional("rollbackOf", rollback_of);
}

bool DeploymentProgress::is_running() const { return state == "running"; }

void Balancer::Read(const Field& in) {
  in.Optional("address", address);
  in.Optional("floating", floating);
  in.Required("name", name);
  in.Required("reporting", reporting);
  in.Optional("silentSeconds", silent_seconds);
  in.Optional("problems", problems);
}

void BalancerList::Read(const Field& in) {
  in.Optional("floatingAddress", floating_address);
  in.Required("balancers", balancers);
}

}  // namespace quorate::client
