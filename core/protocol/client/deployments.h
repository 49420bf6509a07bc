// Marathon's dry runs and deployments.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_DEPLOYMENTS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_DEPLOYMENTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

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
  // For a Compose service, `fields` in terms of its file.
  std::vector<FieldChange> keys = {};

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
  std::vector<std::string> left_stopped = {};  // Ids of services.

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

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_DEPLOYMENTS_H_
