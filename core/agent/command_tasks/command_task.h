// The command executor's work for one task, done inside the agent.
//
// The executor's container runs the task's command itself, and keeps its exit
// status until Release. What else the next agent or the stand-in
// (core/framework/executor/stand_in.h) must know is in the task's TaskRecord.

#ifndef QUORATE_CORE_AGENT_COMMAND_TASKS_COMMAND_TASK_H_
#define QUORATE_CORE_AGENT_COMMAND_TASKS_COMMAND_TASK_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/agent/command_tasks/stand_in_keeper.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/launch_steps/console.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/framework/executor/recorded_task.h"

namespace quorate::agent {

class ServiceProcess;

class CommandTask final : public executor::RecordedTask {
 public:
  // Everything that the context refers to outlives the task.
  struct Context {
    io::Environment& environment;
    const AgentOptions& options;
    Containerizer& containerizer;
    Consoles& consoles;
    executor::TaskRecords& records;
    StandInKeeper& stand_in;
    // Takes an update as from an executor's process.
    std::function<absl::Status(Executor&, mesos::v1::TaskStatus)> update;
  };

  // `context` and `owner`, which has one live task, outlive the object.
  CommandTask(const Context& context, const mesos::v1::FrameworkInfo& framework,
              Executor& owner);
  ~CommandTask() override;

  // Takes the task from its executor's queue and reports TASK_STARTING. Does
  // nothing unless the executor is still registering.
  void Begin();
  // Instead of Begin, after a restart of the agent. `saved` may be empty.
  // `exited` says that the container has ended, and OnExited is due.
  void Restore(const executor::TaskRecord& saved, bool exited);
  // Continues a restored task. Does nothing for any other.
  void Resume();

  // The events of the container. The last two report the end of the task,
  // unless it has not begun or its executor has a Cause.
  void OnStarted();
  void OnLaunchFailed(const absl::Status& why);
  void OnExited(const Termination& termination);

  // The running container has had `count` OOM kills. A service outlives them,
  // so new ones are reported as TASK_RUNNING, with the reason
  // REASON_CONTAINER_LIMITATION_MEMORY.
  void OnOomKills(uint64_t count);

  bool restarts_in_place() const { return service_ != nullptr; }
  // Precedes OnExited: at once for such a task, and for any other if its
  // cleanup is slow. Returns true if a restart will follow instead.
  bool OnProcessExited(const Termination& termination);
  // Returns false if the task does not understand the framework's message.
  bool OnMessage(const std::string& data);

  void Kill(const mesos::v1::KillPolicy& policy);
  void ShutDown(io::Duration grace_period);
  bool killing() { return runner().killing(); }

  // Failed checks do not count until `time`.
  void PauseChecksUntil(io::Instant time) { paused_until_ = time; }

  // The executor has ended.
  void Stop();
  // The end of the task is acknowledged, so no process needs it again.
  void Release();

 private:
  // RecordedTask
  void Signal() override;

  // TaskContainer
  void Destroy() override;
  bool HasExited() const override;
  bool ProbesOftenAtStart() const override;
  io::Duration StartInterval() const override;
  bool HandleUnhealthy(const std::string& message) override;
  bool IsPaused() const override {
    return context_.environment.clock().Now() < paused_until_;
  }
  std::unique_ptr<executor::Probe> RunCommand(
      const mesos::v1::CommandInfo& command,
      executor::Probe::Done done) override;
  std::unique_ptr<executor::Probe> RunInNetwork(
      const mesos::v1::CommandInfo& command,
      executor::Probe::Done done) override;
  std::unique_ptr<executor::Probe> ProbePort(
      uint16_t port, const std::string& http_path,
      executor::Probe::Done done) override;

  // UpdateSink
  void SendUpdate(mesos::v1::TaskStatus status) override;
  bool HasUnacknowledged(const std::string&) const override { return refused_; }

  Task& task() const { return owner_.tasks.begin()->second; }
  mesos::v1::TaskStatus LastStatus() const;
  void Retry(mesos::v1::TaskStatus status);
  bool Restart();
  std::unique_ptr<executor::Probe> RunHook(const launch_spec::Hook& hook,
                                           executor::Probe::Done done);
  absl::StatusOr<ContainerConfig> SessionConfig(mesos::v1::CommandInfo command,
                                                bool network_only);
  void UseImageHealth();
  // Lets the stand-in continue the running task.
  void PrepareStandIn();
  std::unique_ptr<executor::Probe> RunInside(mesos::v1::CommandInfo command,
                                             bool network_only,
                                             executor::Probe::Done done);

  const Context& context_;
  Executor& owner_;
  bool restored_ = false;  // Until Resume.
  bool exited_ = false;
  bool needs_stand_in_ = false;
  // Too many updates wait for the framework; `retry_` holds the newest.
  bool refused_ = false;
  io::Timer retry_;
  uint64_t oom_kills_ = 0;  // Those of the running process that are reported.
  bool announces_oom_kill_ = false;          // During that call of SendUpdate.
  std::unique_ptr<ServiceProcess> service_;  // May be null.
  io::Instant paused_until_ = io::Instant::min();
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_COMMAND_TASKS_COMMAND_TASK_H_
