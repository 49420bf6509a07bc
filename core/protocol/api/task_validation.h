// Validation of the parts of a TaskInfo that masters, agents and executors all
// read. Every error is InvalidArgument and names the field.

#ifndef QUORATE_CORE_PROTOCOL_API_TASK_VALIDATION_H_
#define QUORATE_CORE_PROTOCOL_API_TASK_VALIDATION_H_

#include "absl/status/status.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::api {

// Each variable has either a value or a well-formed secret.
absl::Status ValidateEnvironment(const mesos::v1::Environment& environment);

// `command` says what to run in `container`. It may leave that to an image,
// unless it is a shell command.
absl::Status ValidateCommand(const mesos::v1::CommandInfo& command,
                             const mesos::v1::ContainerInfo& container);

// The type of `check`, inferred from its fields if it has none.
mesos::v1::HealthCheck::Type TypeOf(const mesos::v1::HealthCheck& check);

// The task's environment, its health check and its check.
absl::Status ValidateEnvironmentAndChecks(const mesos::v1::TaskInfo& task);

// Whether the command executor asks the agent to run `task` in a nested
// container, because it needs something that only the agent can provide: an
// image, volumes, a network, privileges or secrets.
bool NeedsOwnContainer(const mesos::v1::TaskInfo& task);

}  // namespace quorate::api

#endif  // QUORATE_CORE_PROTOCOL_API_TASK_VALIDATION_H_
