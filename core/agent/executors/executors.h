// The agent's executors and their tasks. This class owns the workload, and
// routes the messages of masters and executors to the parts that change it.
//
// Each part calls only parts that are declared before it. The one exception is
// the callback with which the TaskReporter announces a completed task.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTORS_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTORS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/command_tasks/command_tasks.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/executor_launcher.h"
#include "core/agent/executors/executor_recovery.h"
#include "core/agent/executors/executor_subscriptions.h"
#include "core/agent/executors/executor_terminator.h"
#include "core/agent/executors/master_channel.h"
#include "core/agent/executors/message_relay.h"
#include "core/agent/executors/sandbox_files.h"
#include "core/agent/executors/task_admission.h"
#include "core/agent/executors/task_dispatcher.h"
#include "core/agent/executors/task_reporter.h"
#include "core/agent/sandboxes/sandboxes.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/base/files/files.h"
#include "core/base/metrics/metrics.h"
#include "core/protocol/api/executor.pb.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::agent {

class Executors final {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Environment& environment;
    const AgentOptions& options;
    Store& store;
    Containerizer& containerizer;
    Sandboxes& sandboxes;
    files::Files& files;
    metrics::Metrics& metrics;
    // Sends a message to the master, or drops it if none is connected. Status
    // updates and the exits of executors are sent again.
    std::function<void(const wire::AgentMessage&)> send;
    const mesos::v1::AgentInfo& agent_info;
    // Returns the reason to drop a task, if there is one. May be null.
    std::function<std::optional<Executor::Cause>(const Framework&,
                                                 const mesos::v1::TaskInfo&)>
        screen;
    // Edits each new status of a task before it is recorded. May be null.
    std::function<void(const Framework&, mesos::v1::TaskStatus*)> amend;
    // The consoles of the stdio step, if there is one.
    Consoles* consoles = nullptr;
  };

  explicit Executors(Context context);
  Executors(const Executors&) = delete;
  Executors& operator=(const Executors&) = delete;
  ~Executors();

  // Call both before anything is launched. `self` is the advertised address.
  void SetSelf(const io::Endpoint& self) { self_ = self; }
  void SetAgentId(const std::string& id) { agent_id_ = id; }

  // These handle the messages of the leading master.
  void RunTask(wire::RunTask message);
  void KillTask(const wire::KillTask& message);
  void Acknowledge(const wire::StatusUpdateAcknowledgement& message);
  void ShutDownFramework(const std::string& framework_id);
  void ShutDownExecutor(const std::string& framework_id,
                        const std::string& executor_id);
  void Reconcile(const wire::ReconcileTasks& message);
  void SendMessage(const wire::FrameworkMessage& message);
  void OnFrameworkReturned(const std::string& framework_id);

  // These handle the validated calls of an executor. Update returns
  // ResourceExhausted if too many updates of the task are unacknowledged.
  void Subscribe(Executor& executor,
                 const mesos::v1::executor::Call::Subscribe& call,
                 api::MediaType media, std::unique_ptr<http::Stream> stream);
  absl::Status Update(Executor& executor, mesos::v1::TaskStatus status);
  void ForwardMessage(const Executor& executor, const std::string& data);

  // These count the calls that failed validation.
  void CountInvalidUpdate() { reporter_.CountInvalidUpdate(); }
  void CountInvalidMessage() { relay_.CountInvalid(); }

  // The agent has registered with a master, or has lost its registration.
  void OnMasterUp();
  void OnMasterDown();
  // Adds the frameworks, executors and tasks to a registration message.
  void AddTo(wire::ReregisterAgent* message);

  // These take over the executors of the previous agent process, as
  // CommandTasks and ExecutorRecovery describe.
  void TakeOver(std::function<void()> done) {
    command_tasks_.TakeOver(
        [this, done = std::move(done)] { marks_.Load(done); });
  }
  void Restore(std::vector<RecoveredFramework> frameworks,
               const std::vector<io::ContainerInfo>& running, bool rebooted);
  bool AwaitsExecutors() const { return recovery_.AwaitsExecutors(); }
  void GiveUpMissing() { recovery_.GiveUpMissing(); }

  // Shuts down all frameworks, and calls `done` when nothing runs any more.
  void ShutDown(std::function<void()> done);

  const Workload& workload() const { return workload_; }
  std::vector<QueueSize> queues() const;
  void CheckInvariants() const;

 private:
  io::Endpoint self_;
  std::string agent_id_;
  Workload workload_;
  Consoles no_consoles_;

  MasterChannel master_;
  MessageRelay relay_;
  SandboxFiles files_;
  LaunchMarks marks_;
  TaskReporter reporter_;
  CommandTasks command_tasks_;
  ExecutorTerminator terminator_;
  ExecutorLauncher launcher_;
  TaskDispatcher dispatcher_;
  TaskAdmission admission_;
  ExecutorSubscriptions subscriptions_;
  ExecutorRecovery recovery_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTORS_H_
