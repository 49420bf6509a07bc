// Which executors and tasks hold a persistent volume. Pure functions.

#ifndef QUORATE_CORE_AGENT_OPERATIONS_VOLUME_USERS_H_
#define QUORATE_CORE_AGENT_OPERATIONS_VOLUME_USERS_H_

#include <optional>

#include "core/agent/state/model.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"

namespace quorate::agent {

// The executor that holds `volume`, itself or for a live task; or null.
const Executor* FindVolumeUser(const Workload& workload,
                               const mesos::v1::Resource& volume);

// Why `task` cannot have its volumes: one is not in `total`, or is still held.
// The master frees the resources of a removed framework before its tasks have
// ended here.
std::optional<Executor::Cause> CheckTaskVolumes(
    const Workload& workload, const Resources& total,
    const Framework& framework, const mesos::v1::TaskInfo& task);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OPERATIONS_VOLUME_USERS_H_
