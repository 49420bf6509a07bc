// The launch step that admits a container to its named volumes. It writes the
// id of each one's copy into the launch, and VolumeStep then mounts that copy.

#ifndef QUORATE_CORE_AGENT_VOLUMES_NAMED_VOLUME_STEP_H_
#define QUORATE_CORE_AGENT_VOLUMES_NAMED_VOLUME_STEP_H_

#include <memory>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/volumes/copy_table.h"

namespace quorate::agent {

// The step and `table` belong to the same agent.
std::unique_ptr<LaunchStep> NewNamedVolumeStep(CopyTable& table);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_NAMED_VOLUME_STEP_H_
