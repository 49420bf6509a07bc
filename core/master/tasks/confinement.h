// Marks the containers of teams that have no root on the hosts.

#ifndef QUORATE_CORE_MASTER_TASKS_CONFINEMENT_H_
#define QUORATE_CORE_MASTER_TASKS_CONFINEMENT_H_

#include <optional>

#include "core/master/state/context.h"

namespace quorate::master {

// Returns the task with launch_spec::kConfinedVariable, if it has an image and
// its team has the privilege `containers` instead of the user root, and with
// launch_spec::kNoNewPrivilegesVariable if its team has neither. With
// --block_cloud_metadata, also adds overlay::kNoMetadataLabel to its networks,
// or its pod's, unless the team has that user or the privilege
// `cloud_metadata`.
std::optional<mesos::v1::TaskInfo> MarkedIfConfined(
    const Context& context, const mesos::v1::TaskInfo& task);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_CONFINEMENT_H_
