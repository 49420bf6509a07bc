// The health check of a task that uses its image's HEALTHCHECK.

#ifndef QUORATE_CORE_AGENT_COMMAND_TASKS_IMAGE_CHECK_H_
#define QUORATE_CORE_AGENT_COMMAND_TASKS_IMAGE_CHECK_H_

#include <memory>

#include "core/framework/executor/probe.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/clock.h"

namespace quorate::agent {

// `of_image`, with the fields that `of_task` sets. The first probe runs at
// once. Docker waits for one interval instead, so failures before then do not
// count.
mesos::v1::HealthCheck CombineChecks(const mesos::v1::HealthCheck& of_image,
                                     mesos::v1::HealthCheck of_task);

// The probe for an image without a HEALTHCHECK.
std::unique_ptr<executor::Probe> NewPassingProbe(io::Clock& clock,
                                                 executor::Probe::Done done);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_COMMAND_TASKS_IMAGE_CHECK_H_
