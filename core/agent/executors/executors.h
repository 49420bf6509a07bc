// Executors and their tasks: what masters and executors say, and what the
// containers do, is turned here into launches, kills and status updates.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTORS_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTORS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/runner.h"
#include "core/agent/executors/task_groups.h"
#include "core/agent/options.h"
#include "core/agent/sandboxes/sandboxes.h"
#include "core/agent/state/listing.h"
#include "core/agent/state/model.h"
#include "core/agent/updates/updates.h"
#include "core/api/executor.pb.h"
#include "core/files/files.h"
#include "core/metrics/metrics.h"
#include "core/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::agent {

class Executors final : private Updates::Listener, private Runner::Listener {
 public:
  // All of it outlives the executors.
  struct Context {
    io::Environment& environment;
    const AgentOptions& options;
    Store& store;
    Containerizer& containerizer;
    Sandboxes& sandboxes;
    files::Files& files;
    metrics::Metrics& metrics;
    // Dropped when no master listens; what matters is repeated.
    std::function<void(const wire::AgentMessage&)> send;
    const mesos::v1::AgentInfo& agent_info;
    // Why a task must be dropped instead of launched, if so. May be null.
    std::function<std::optional<Executor::Cause>(const Framework&,
                                                 const mesos::v1::TaskInfo&)>
        screen;
    // Edits each new status of a task before it is recorded. May be null.
    std::function<void(const Framework&, mesos::v1::TaskStatus*)> amend;
  };

  explicit Executors(Context context);
  ~Executors() override;

  // Before anything is launched. `self`: where this agent is reached.
  void SetSelf(const io::Endpoint& self) { self_ = self; }
  void SetAgentId(const std::string& id) { agent_id_ = id; }

  // What the leading master says.
  void RunTask(wire::RunTask message);
  void KillTask(const wire::KillTask& message);
  void Acknowledge(const wire::StatusUpdateAcknowledgement& message);
  void ShutDownFramework(const std::string& framework_id);
  void ShutDownExecutor(const std::string& framework_id,
                        const std::string& executor_id);
  void Reconcile(const wire::ReconcileTasks& message);
  void SendMessage(const wire::FrameworkMessage& message);
  void OnFrameworkReturned(const std::string& framework_id) {
    updates_.Repeat(framework_id);
  }

  // What an executor says; validated.
  void Subscribe(Executor& executor,
                 const mesos::v1::executor::Call::Subscribe& call,
                 api::MediaType media, std::unique_ptr<http::Stream> stream);
  // ResourceExhausted when too many updates of the task wait.
  absl::Status Update(Executor& executor, mesos::v1::TaskStatus status);
  // One that was not valid.
  void CountInvalidUpdate() { ++invalid_updates_; }
  void CountInvalidMessage() { ++invalid_messages_; }
  void ForwardMessage(const Executor& executor, const std::string& data);

  // A master listens, or does no longer.
  void OnMasterUp();
  void OnMasterDown();
  // What is here, for a master that may listen after this.
  void AddTo(wire::ReregisterAgent* message);

  // After a restart: takes over what a previous process ran. Of these
  // executors, those in `running` may subscribe again; the others, and all if
  // `rebooted`, have ended unseen. Containers of nobody are destroyed.
  void Restore(std::vector<RecoveredFramework> frameworks,
               const std::vector<io::ContainerInfo>& running, bool rebooted);
  // Executors that have not subscribed since Restore.
  bool AwaitsExecutors() const;
  void GiveUpMissing();

  // Ends everything; `done` runs when nothing is left running.
  void ShutDown(std::function<void()> done);

  const Workload& workload() const { return workload_; }
  std::vector<QueueSize> queues() const;
  void CheckInvariants() const;

 private:
  using Event = mesos::v1::executor::Event;

  // How a task that never ran, or cannot go on, is reported.
  struct Verdict {
    mesos::v1::TaskState state;
    mesos::v1::TaskStatus::Reason reason;
    std::string message;
    std::optional<mesos::v1::TaskResourceLimitation> limitation;
  };

  // Updates::Listener
  void OnAccepted(const StatusUpdates::Update& update) override;
  void OnForward(const StatusUpdates::Update& update) override;
  void OnFinished(const StatusUpdates::Update& update) override;

  // Runner::Listener
  absl::StatusOr<ContainerConfig> ConfigOf(const Run& run) override;
  void OnLaunched(const Run& run, int64_t pid) override;
  void OnLaunchFailed(const Run& run, const absl::Status& why) override;
  void OnExited(const Run& run, const Termination& termination) override;

  // Launching.
  void RunGroup(std::vector<wire::RunTask> group);
  // Queues the task, or refuses it and returns false. It is refused with
  // `refusal`, if that is set.
  bool Admit(wire::RunTask message, const std::optional<Verdict>& refusal);
  Executor* ExecutorFor(Framework& framework, const wire::RunTask& message,
                        const std::optional<Verdict>& refusal);
  // Ends a task that its executor has not received, and the rest of its group.
  void KillQueued(Executor& executor, const Task& task, const Verdict& verdict);
  // Refuses the task if the agent cannot provide what it asks for.
  bool CanLaunch(const Framework& framework, const wire::RunTask& message,
                 const mesos::v1::ExecutorInfo& executor, bool is_new);
  void Refuse(const Framework& framework, const wire::RunTask& message,
              const Verdict& verdict);
  Executor& AddExecutor(Framework& framework, mesos::v1::ExecutorInfo info,
                        bool generated, const mesos::v1::TaskInfo& task);
  void Queue(Executor& executor, wire::RunTask message);
  void Record(Executor& executor, const Task& task);
  void OnTaskDurable(const Run& run, const std::string& task_id);
  void Launch(Executor& executor);
  // Fits the container's limits to the tasks that are live now.
  void Resize(const Executor& executor);

  // Talking to executors.
  void Send(Executor& executor, const Event& event);
  void SendQueued(Executor& executor);
  // False while the persistent volumes of the task are being attached.
  bool AttachVolumes(Executor& executor, const Task& task);
  void SendKill(Executor& executor, Task& task,
                const mesos::v1::KillPolicy& policy);
  void SendHeartbeats(Executor& executor);
  void SendAccepted(Executor& executor, const mesos::v1::TaskStatus& status);
  void AdoptTasks(Executor& executor,
                  const mesos::v1::executor::Call::Subscribe& call);
  void CompareTasks(Executor& executor,
                    const mesos::v1::executor::Call::Subscribe& call);
  void DropLost(Executor& executor);

  // Updates.
  // Of a task that is only here until it is durable that its end is
  // acknowledged. Masters do not know it any more.
  bool IsOver(const Executor& executor, const Task& task) const;
  std::shared_ptr<mesos::v1::TaskStatus> MakeStatus(const std::string& task_id,
                                                    const Verdict& verdict);
  // Of a task that this agent holds, or does not: only the former names an
  // executor. A task that is refused may have the id of one that is held.
  void Report(Executor& executor, Task& task, const Verdict& verdict);
  void ReportUnknown(const mesos::v1::FrameworkInfo& framework,
                     const std::string& task_id, const Verdict& verdict);
  // Without a task when the update is not of one that is held.
  Workload::Place PlaceOf(const StatusUpdates::Update& update) const;
  // Adds what only the agent knows to an update from an executor.
  void AddContainerStatus(const Executor& executor,
                          mesos::v1::TaskStatus* status) const;
  void AddLimitation(const Executor& executor, mesos::v1::TaskStatus* status);
  void Amend(const Executor& executor, mesos::v1::TaskStatus* status) const;
  void CountEnd(mesos::v1::TaskState state);
  void TellExited(const std::string& framework_id,
                  const std::string& executor_id, wire::ExecutorExited exited);

  // Endings.
  void ShutDown(Executor& executor);
  void Terminate(Executor& executor, std::optional<Executor::Cause> cause);
  void End(Executor& executor, std::optional<int> wait_status);
  void EndTasks(Executor& executor);
  void CompleteIfOver(Executor& executor);
  void CompleteIfOver(Framework& framework);
  void ArmDeadline(Executor& executor, io::Duration delay,
                   std::optional<Executor::Cause> cause);

  // Sandboxes in /files.
  void Attach(const Executor& executor);
  void Detach(const Executor& executor);
  void Forget(const Framework& framework);

  void RestoreExecutor(Framework& framework, RecoveredExecutor recovered);
  void RestoreTask(Executor& executor, RecoveredTask recovered);

  const Context context_;
  io::Clock& clock_;
  io::Endpoint self_;
  std::string agent_id_;
  Workload workload_;
  Listing listing_;
  GroupAssembler groups_;
  std::function<void()> on_empty_;  // Of ShutDown.
  bool master_listens_ = false;
  // Ends of executors that a master may take for running: they were in what it
  // was last told, and it did not listen yet.
  std::vector<wire::AgentMessage> untold_exits_;

  metrics::Counter& valid_updates_;
  metrics::Counter& invalid_updates_;
  metrics::Counter& terminated_;
  metrics::Counter& launch_errors_;
  metrics::Counter& valid_messages_;
  metrics::Counter& invalid_messages_;

  Updates updates_;
  Runner runner_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTORS_H_
