// How executors are started: pure functions.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_LAUNCHING_H_
#define QUORATE_CORE_AGENT_EXECUTORS_LAUNCHING_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/options.h"
#include "core/agent/state/model.h"

namespace quorate::agent {

// The executor that the agent brings for a task with a command.
mesos::v1::ExecutorInfo CommandExecutorInfo(
    const AgentOptions& options, const mesos::v1::FrameworkID& framework_id,
    const mesos::v1::TaskInfo& task);

// Refuses a task for which this agent cannot provide all that it asks for, with
// a message for the framework. `executor` is the task's own, or the generated
// one; `is_new` tells whether it has yet to be launched.
absl::Status CheckLaunchable(const AgentOptions& options,
                             const Containerizer& containerizer,
                             const mesos::v1::FrameworkInfo& framework,
                             const mesos::v1::TaskInfo& task,
                             const mesos::v1::ExecutorInfo& executor,
                             bool is_new);

// Whom a task of this executor runs as. Empty when nobody names one.
std::string UserOf(const mesos::v1::FrameworkInfo& framework,
                   const mesos::v1::ExecutorInfo& executor,
                   const mesos::v1::TaskInfo& task);

// Whether it is the command executor or the default executor.
bool IsBuiltIn(const Executor& executor);

// How long the executor has to end after it was told to shut down. For a
// built-in executor this covers the kill policies of its tasks.
io::Duration ShutdownDeadline(const AgentOptions& options,
                              const Executor& executor);

// The executor's container. `self`: where the agent is reached.
ContainerConfig MakeContainerConfig(const AgentOptions& options,
                                    const io::Endpoint& self,
                                    const Executor& executor);

// Of the executor and its live tasks together.
std::vector<mesos::v1::Resource> ContainerResources(const Executor& executor);
// The persistent volumes in the executor's own sandbox: its own, and those of
// the tasks that run in its container. A custom executor gets the volumes of a
// queued task just before the task.
std::vector<mesos::v1::Resource> SandboxVolumes(const Executor& executor);
// Has a limit for a resource if any live task does. The others count with
// their requests.
std::map<std::string, double> ContainerLimits(const Executor& executor);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_LAUNCHING_H_
