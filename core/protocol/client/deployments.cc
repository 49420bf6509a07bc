#include "core/protocol/client/deployments.h"

namespace quorate::client {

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
  in.Optional("keys", keys);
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
  in.Optional("leftStopped", left_stopped);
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

}  // namespace quorate::client
