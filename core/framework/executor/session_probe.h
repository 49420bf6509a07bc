// Runs the command of a check inside a nested container, through
// LAUNCH_NESTED_CONTAINER_SESSION. The agent kills the command when the
// connection closes.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_SESSION_PROBE_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_SESSION_PROBE_H_

#include <memory>

#include "core/framework/executor/probe.h"
#include "core/framework/executor/task_container.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::executor {

// With `network_only`, `command` is a program of the host and joins only the
// network namespace of `parent`. Without an agent the result is inconclusive.
std::unique_ptr<Probe> NewSessionProbe(const ContainerContext& context,
                                       const mesos::v1::ContainerID& parent,
                                       const mesos::v1::CommandInfo& command,
                                       bool network_only, Probe::Done done);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_SESSION_PROBE_H_
