// The process of a Compose service's task: its restarts and its hooks.
//
// The task stays TASK_RUNNING through a restart, and keeps its container, so
// neither the master nor Marathon is needed. Each update has a ProcessReport.

#ifndef QUORATE_CORE_AGENT_COMMAND_TASKS_SERVICE_PROCESS_H_
#define QUORATE_CORE_AGENT_COMMAND_TASKS_SERVICE_PROCESS_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "core/agent/containerizer/containerizer.h"
#include "core/base/backoff.h"
#include "core/framework/executor/task_runner.h"
#include "core/protocol/launch_spec/service.h"

namespace quorate::agent {

class ServiceProcess {
 public:
  // The references outlive the object.
  struct Context {
    io::Environment& environment;
    Containerizer& containerizer;
    const std::string& container_id;
    executor::TaskRunner& runner;
    launch_spec::ProcessRecord& record;
    std::function<void()> save;
    // Restarts the container. Returns false if that has to wait.
    std::function<bool()> restart;
    std::function<std::unique_ptr<executor::Probe>(const launch_spec::Hook&,
                                                   executor::Probe::Done)>
        run_hook;
  };

  ServiceProcess(Context context, launch_spec::ServiceSettings settings);

  // The process has started, or a new agent has found it running.
  void OnStarted();
  // Returns true if the process will be restarted.
  bool OnExited(const Termination& end);
  // Returns false if the task should be killed.
  bool OnUnhealthy(const std::string& message);
  // Returns false if the caller should send the stop signal of a kill itself.
  bool OnKill();
  // Adds the report to an update that is about to be sent.
  void OnUpdate(mesos::v1::TaskStatus& status, bool has_health_check);
  void SetRule(const launch_spec::RestartRule& rule);
  // Cancels the hook and the timer.
  void Cancel();

  void NoteLackOfCheck() { report().set_lacks_check(true); }
  bool was_restarted() const { return report().restarts() > 0; }

 private:
  using Report = launch_spec::ProcessReport;

  Report& report() const { return *record_.mutable_report(); }
  Report::State StateAfterStart() const;
  io::Duration Uptime() const;
  uint32_t FailuresInARow() const;
  bool MayFailAgain() const;
  // Returns false if the rule allows no restart.
  bool CountExit(const Termination& end);
  void RestartAfter(io::Duration delay);
  void RunPostStart();
  void OnPostStart(const executor::ProbeResult& result);

  // A stop, in order.
  void Stop();
  void RunPreStop(int index);
  void SendStopSignal();
  io::Duration StopStepTime() const;
  void WarnUnlessSent(const absl::Status& sent) const;

  const Context context_;
  const launch_spec::ServiceSettings settings_;
  io::Clock& clock_;
  executor::TaskRunner& runner_;
  launch_spec::ProcessRecord& record_;
  bool running_ = false;
  bool serving_ = true;
  Backoff hook_retry_{std::chrono::seconds(1), std::chrono::minutes(1)};
  std::unique_ptr<executor::Probe> hook_;
  io::Timer timer_;  // For a restart, a hook or SIGKILL.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_COMMAND_TASKS_SERVICE_PROCESS_H_
