// Keeps tasks from the empty directory that a MOUNT disk leaves when it is not
// mounted.
//
// A plain directory may serve as a MOUNT disk. So the step records each root
// that it has seen mounted, in WORK_DIR/meta/resources, and insists only on
// those.

#ifndef QUORATE_PROD_CONTAINERS_VOLUMES_MOUNT_DISK_STEP_H_
#define QUORATE_PROD_CONTAINERS_VOLUMES_MOUNT_DISK_STEP_H_

#include <memory>
#include <string>

#include "core/agent/containerizer/launch_step.h"
#include "io/environment.h"

namespace quorate::prod {

// `resources` are the agent's, as text; they name its disks.
std::unique_ptr<agent::LaunchStep> NewMountDiskStep(
    io::Environment& environment, const std::string& work_dir,
    const std::string& resources);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_VOLUMES_MOUNT_DISK_STEP_H_
