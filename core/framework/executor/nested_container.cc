#include <glog/logging.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "core/framework/executor/agent_call.h"
#include "core/framework/executor/session_probe.h"
#include "core/framework/executor/task_container.h"
#include "core/protocol/api/nested_calls.h"
#include "io/transport/transport.h"

namespace quorate::executor {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::agent::Call;

TaskExit ToExit(const http::Response& response) {
  mesos::v1::agent::Response reply;
  if (response.status != 200 || !reply.ParseFromString(response.body)) {
    return {.reason = mesos::v1::TaskStatus::REASON_AGENT_RESTARTED,
            .message = "The agent no longer knows the task's container"};
  }
  const auto& wait = reply.wait_container();
  TaskExit exit{.message = wait.message()};
  if (wait.has_exit_status()) exit.wait_status = wait.exit_status();
  if (wait.has_reason()) exit.reason = wait.reason();
  if (wait.has_limitation()) exit.limitation = wait.limitation();
  return exit;
}

class NestedContainer final : public TaskContainer {
 public:
  NestedContainer(const ContainerContext& context,
                  const mesos::v1::TaskInfo& task)
      : context_(context),
        task_(task),
        id_(api::ChildId(context.executor_container,
                         context.environment.random().Uuid())) {}

  void Launch(Listener* listener) override {
    listener_ = listener;
    Call call;
    call.set_type(Call::LAUNCH_CONTAINER);
    Call::LaunchContainer& launch = *call.mutable_launch_container();
    *launch.mutable_container_id() = id_;
    *launch.mutable_command() = task_.command();
    if (task_.has_container()) *launch.mutable_container() = task_.container();
    *launch.mutable_resources() = task_.resources();
    *launch.mutable_limits() = task_.limits();
    lifecycle_ = Send(call, [this](const auto& answer) { OnLaunched(answer); });
  }

  void Terminate() override { Signal(SIGTERM); }
  void Destroy() override { Signal(SIGKILL); }

  std::unique_ptr<Probe> RunCommand(const CommandInfo& command,
                                    Probe::Done done) override {
    return NewSessionProbe(context_, id_, command,
                           /*network_only=*/false, std::move(done));
  }

  std::unique_ptr<Probe> RunInNetwork(const CommandInfo& command,
                                      Probe::Done done) override {
    return NewSessionProbe(context_, id_, command,
                           /*network_only=*/true, std::move(done));
  }

  std::unique_ptr<Probe> ProbePort(uint16_t port, const std::string& http_path,
                                   Probe::Done done) override {
    if (!context_.pod_has_network && !AsksForNetwork(task_.container())) {
      return executor::ProbePort(context_.environment.clock(),
                                 io::WithoutTls(context_.environment.network()),
                                 port, http_path, std::move(done));
    }
    return ProbePortInside(context_.executor_program, port, http_path,
                           std::move(done));
  }

  const mesos::v1::ContainerID* nested_id() const override { return &id_; }

 private:
  std::unique_ptr<AgentCall> Send(const Call& call, AgentCall::Done done) {
    return std::make_unique<AgentCall>(context_, call, std::move(done));
  }

  void OnLaunched(const http::Response& response) {
    // 202: an earlier attempt launched it, and its response was lost.
    if (response.status != 200 && response.status != 202) {
      const absl::Status why = absl::InternalError(response.body);
      Stop();
      return listener_->OnLaunchFailed(why);
    }
    started_ = true;
    Wait();
    // The signal may have aborted an earlier attempt to launch, not this one.
    if (signal_ != 0) SendSignal();
    listener_->OnStarted();
  }

  void Wait() {
    lifecycle_ = Send(api::WaitContainerCall(id_), [this](const auto& answer) {
      // While the agent restarts, another program may have its port.
      if (answer.status == 404 && !answer.body.starts_with("Container ")) {
        next_wait_ = context_.environment.clock().RunAfter(
            AgentCall::kRetryInterval, [this] { Wait(); });
        return;
      }
      const TaskExit exit = ToExit(answer);
      Stop();
      listener_->OnExited(exit);
    });
  }

  void Signal(int signal) {
    signal_ = signal;
    SendSignal();
  }

  void SendSignal() {
    retry_.Cancel();
    Call call;
    call.set_type(Call::KILL_CONTAINER);
    *call.mutable_kill_container()->mutable_container_id() = id_;
    call.mutable_kill_container()->set_signal(signal_);
    kill_ = Send(call, [this](const http::Response& response) {
      if (started_) {
        LOG_IF(WARNING, response.status != 200)
            << "cannot signal the task: " << response.body;
        return;
      }
      // The launch may not have reached the agent yet.
      retry_ = context_.environment.clock().RunAfter(AgentCall::kRetryInterval,
                                                     [this] { SendSignal(); });
    });
  }

  void Stop() {
    lifecycle_.reset();
    kill_.reset();
    retry_.Cancel();
    next_wait_.Cancel();
  }

  const ContainerContext& context_;
  const mesos::v1::TaskInfo& task_;
  const mesos::v1::ContainerID id_;
  Listener* listener_ = nullptr;
  bool started_ = false;
  int signal_ = 0;                        // The latest that was asked for.
  std::unique_ptr<AgentCall> lifecycle_;  // The launch, then the wait.
  std::unique_ptr<AgentCall> kill_;
  io::Timer retry_;
  io::Timer next_wait_;
};

}  // namespace

std::unique_ptr<TaskContainer> NewNestedContainer(
    const ContainerContext& context, const mesos::v1::TaskInfo& task) {
  return std::make_unique<NestedContainer>(context, task);
}

}  // namespace quorate::executor
