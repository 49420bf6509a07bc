#ifndef QUORATE_CORE_CHRONOS_MESOS_TASK_BUILDER_H_
#define QUORATE_CORE_CHRONOS_MESOS_TASK_BUILDER_H_

#include <cstdint>
#include <vector>

#include "core/chronos/engine/state.pb.h"
#include "core/chronos/job/job.pb.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::chronos {

// Fills in the task for the run's last attempt, apart from its resources.
// `host_ports` has one port for each of the job's port mappings.
void BuildTask(const JobDefinition& job, const Run& run,
               const std::vector<uint32_t>& host_ports,
               mesos::v1::TaskInfo& task);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_TASK_BUILDER_H_
