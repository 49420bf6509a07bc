// Keeps the sandboxes and persistent volumes of one user from the others.
//
// Before a container starts, its executor's sandbox and its volumes lose their
// permissions for others. A nested container with another user gets an entry in
// their POSIX ACLs instead.
//
// Processes in an image may change to any user, so a sandbox or volume that is
// mounted into one is open, and its parent is closed instead, for a sandbox
// even to the task's user unless its executor runs on the host. A volume's
// parent is shared by its role. Tasks without an image reach their volumes
// through it, so their users are admitted to it, and excluded from the other
// volumes in it. The parent of a MOUNT disk is the operator's, and is not
// changed.
//
// At startup the step does the same for what an earlier release has left open.

#ifndef QUORATE_PROD_CONTAINERS_PERMISSIONS_PERMISSION_STEP_H_
#define QUORATE_PROD_CONTAINERS_PERMISSIONS_PERMISSION_STEP_H_

#include <map>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/environment.h"

namespace quorate::prod {

class PermissionStep final : public agent::LaunchStep {
 public:
  // `resources` are the agent's, as text; they name its disks.
  PermissionStep(io::Environment& environment, std::string work_dir,
                 const std::string& resources);

  // It must follow the step that substitutes a user whom the host lacks.
  Stage stage() const override { return Stage::kUser; }
  void Prepare(agent::Launch& launch, Done done) override;
  void UpdateVolumes(const agent::Launch& launch,
                     const std::vector<mesos::v1::Resource>& before,
                     Done done) override;
  void Recover(const std::vector<agent::Launch*>& live, Done done) override;

 private:
  const std::string work_dir_;
  // By directory: how many levels below it the volumes are.
  std::map<std::string, int> depths_;
  agent::DiskQueue queue_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_PERMISSIONS_PERMISSION_STEP_H_
