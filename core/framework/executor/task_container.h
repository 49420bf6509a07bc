// The container in which an executor runs one task.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_CONTAINER_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_CONTAINER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/framework/executor/probe.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/environment.h"

namespace quorate::executor {

struct TaskExit {
  std::optional<int> wait_status;  // As from wait(2); absent if it was lost.
  // The rest is set if the agent ended the container.
  std::optional<mesos::v1::TaskStatus::Reason> reason;
  std::string message;
  std::optional<mesos::v1::TaskResourceLimitation> limitation;
};

class TaskContainer {
 public:
  // Called from the event loop: OnLaunchFailed, or OnStarted and then OnExited.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnLaunchFailed(const absl::Status& why) = 0;
    virtual void OnStarted() = 0;
    virtual void OnExited(const TaskExit& exit) = 0;
  };

  // Destruction drops callbacks and leaves the processes running.
  virtual ~TaskContainer() = default;

  virtual void Launch(Listener* listener) = 0;

  // Both may be called at any time after Launch. Terminate sends SIGTERM to all
  // of the task's processes, and the container then lasts until the last of
  // them has ended. Destroy sends SIGKILL.
  virtual void Terminate() = 0;
  virtual void Destroy() = 0;
  // True if the command is known to have ended, and OnExited will follow.
  virtual bool HasExited() const { return false; }
  // True if the health check should not wait for its whole interval while the
  // task is starting.
  virtual bool ProbesOftenAtStart() const { return false; }
  // The pause between the probes of a starting task. Zero leaves it to
  // StartPhase.
  virtual io::Duration StartInterval() const { return {}; }
  // True while a backup may freeze the task, which makes its checks time out.
  virtual bool IsPaused() const { return false; }
  // The health check has failed too often. Returns true if the container deals
  // with that itself; otherwise the task is killed.
  virtual bool HandleUnhealthy(const std::string& /*message*/) { return false; }

  // Probes must not outlive the container.
  // Runs `command` in the task's namespaces, with the task's environment.
  virtual std::unique_ptr<Probe> RunCommand(
      const mesos::v1::CommandInfo& command, Probe::Done done) = 0;
  // Runs a program of the host in the task's network namespace.
  virtual std::unique_ptr<Probe> RunInNetwork(
      const mesos::v1::CommandInfo& command, Probe::Done done) = 0;
  // ProbePort (probe.h) in the task's network namespace.
  virtual std::unique_ptr<Probe> ProbePort(uint16_t port,
                                           const std::string& http_path,
                                           Probe::Done done) = 0;

  // Null if the task shares the executor's container.
  virtual const mesos::v1::ContainerID* nested_id() const { return nullptr; }

 protected:
  // ProbePort for a task with a network of its own, by `mesos-executor probe`.
  std::unique_ptr<Probe> ProbePortInside(const std::string& executor_program,
                                         uint16_t port,
                                         const std::string& http_path,
                                         Probe::Done done);
};

// Whether the container may have a network namespace of its own.
bool AsksForNetwork(const mesos::v1::ContainerInfo& container);

// What the containers of one executor have in common.
struct ContainerContext {
  io::Environment& environment;
  io::Endpoint agent;
  mesos::v1::ContainerID executor_container;
  std::string sandbox;
  // What a child process of the executor inherits.
  std::map<std::string, std::string> variables;
  // Children write to the executor's own standard output and error, which the
  // agent rotates, instead of to the files in the sandbox.
  bool inherit_output = false;
  std::string executor_program;  // The path of mesos-executor.
  bool pod_has_network = false;  // ExecutorInfo asks for a network.
  // The Authorization header of calls to the agent, or empty.
  std::string authorization;
};

// `context` and `task` outlive the container.

// Runs the task as a child process of the executor. It needs no agent, so its
// checks go on while the agent restarts.
std::unique_ptr<TaskContainer> NewLocalContainer(
    const ContainerContext& context, const mesos::v1::TaskInfo& task);

// Has the agent run the task, through the nested-container calls. The calls are
// repeated until an agent answers them.
std::unique_ptr<TaskContainer> NewNestedContainer(
    const ContainerContext& context, const mesos::v1::TaskInfo& task);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_CONTAINER_H_
