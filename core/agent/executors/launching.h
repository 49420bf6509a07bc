// Pure functions that describe how an executor is started.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_LAUNCHING_H_
#define QUORATE_CORE_AGENT_EXECUTORS_LAUNCHING_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"

namespace quorate::agent {

// Returns the executor that the agent generates for a task with a command.
mesos::v1::ExecutorInfo CommandExecutorInfo(
    const AgentOptions& options, const mesos::v1::FrameworkID& framework_id,
    const mesos::v1::TaskInfo& task);

// Returns an error, worded for the framework, if this agent cannot provide
// everything that the task asks for. `executor` is the task's own or the
// generated one, and `is_new` is true if it has yet to be launched.
absl::Status CheckLaunchable(const AgentOptions& options,
                             const Containerizer& containerizer,
                             const mesos::v1::FrameworkInfo& framework,
                             const mesos::v1::TaskInfo& task,
                             const mesos::v1::ExecutorInfo& executor,
                             bool is_new);

// Returns the user as which the task runs, or "" if none is specified.
std::string UserOf(const mesos::v1::FrameworkInfo& framework,
                   const mesos::v1::ExecutorInfo& executor,
                   const mesos::v1::TaskInfo& task);

// True for the command executor and the default executor.
bool IsBuiltIn(const Executor& executor);

// Returns the time in which the executor must exit after SHUTDOWN. For a
// built-in executor this covers the kill policies of its tasks.
io::Duration ShutdownDeadline(const AgentOptions& options,
                              const Executor& executor);

// Describes the executor's container. `self` is the agent's advertised address.
ContainerConfig MakeContainerConfig(const AgentOptions& options,
                                    const io::Endpoint& self,
                                    const Executor& executor);

// Returns the resources of the executor and its live tasks together.
std::vector<mesos::v1::Resource> ContainerResources(const Executor& executor);
// The persistent volumes in the executor's own sandbox: its own, and those of
// the tasks that run in its container. A custom executor gets the volumes of a
// queued task just before the task.
std::vector<mesos::v1::Resource> SandboxVolumes(const Executor& executor);
// The result has a limit for a resource if any live task has one. Tasks without
// that limit count with their requests.
std::map<std::string, double> ContainerLimits(const Executor& executor);

// Gives a task of type DOCKER without a grace period that of its parameter
// stop-timeout, or else that of --docker_stop_timeout. The executor, shutdowns
// and drains then all use the same period.
void AddDockerKillPolicy(const AgentOptions& options,
                         mesos::v1::TaskInfo* task);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_LAUNCHING_H_
