// Runs the command of a check inside a nested container, through
// LAUNCH_NESTED_CONTAINER_SESSION. The agent kills the command when the
// connection closes.

#ifndef QUORATE_CORE_EXECUTOR_CONTAINERS_SESSION_PROBE_H_
#define QUORATE_CORE_EXECUTOR_CONTAINERS_SESSION_PROBE_H_

#include <memory>

#include "core/api/mesos.pb.h"
#include "core/executor/checks/probe.h"
#include "core/executor/containers/task_container.h"

namespace quorate::executor {

// With `network_only`, `command` is a program of the host and joins only the
// network namespace of `parent`. Without an agent the result is inconclusive.
std::unique_ptr<Probe> NewSessionProbe(const ContainerContext& context,
                                       const mesos::v1::ContainerID& parent,
                                       const mesos::v1::CommandInfo& command,
                                       bool network_only, Probe::Done done);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_EXECUTOR_CONTAINERS_SESSION_PROBE_H_
