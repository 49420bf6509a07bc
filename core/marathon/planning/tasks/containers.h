// The ContainerInfo of apps and pods: images, networks and volumes.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_CONTAINERS_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_CONTAINERS_H_

#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/planning/tasks/launch.h"
#include "core/marathon/state/ports.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

void SetAppContainer(const RunSpec& spec, const LaunchSettings& settings,
                     const std::vector<BoundPort>& ports,
                     mesos::v1::ContainerInfo* info);

// The executor's container holds the networks, which a pod's tasks share.
void SetPodExecutorContainer(const RunSpec& spec,
                             const LaunchSettings& settings,
                             const std::vector<BoundPort>& ports,
                             mesos::v1::ContainerInfo* info);

// `volumes` are the persistent volumes of the pod's executor.
void SetPodContainer(const RunSpec& spec, const PodContainer& container,
                     mesos::v1::ContainerInfo* info,
                     const ResourceList& volumes = {});

// `name` is a key of spec.secrets. The secret is a reference to its source,
// which the agent resolves; Marathon never sees the value.
void SetSecret(const RunSpec& spec, const std::string& name,
               mesos::v1::Secret* secret);

void SetLabels(const Labels& labels, mesos::v1::Labels* out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_CONTAINERS_H_
