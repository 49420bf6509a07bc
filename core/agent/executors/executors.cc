#include "core/agent/executors/executors.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/agent/executors/executor_events.h"
#include "core/agent/state/listing.h"
#include "core/protocol/api/task_state.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;
using mesos::v1::executor::Call;

Executors::Executors(Context context)
    : master_(std::move(context.send)),
      relay_(workload_, master_, context.metrics),
      files_(context.files, context.store.paths(), workload_),
      marks_(context.environment, context.options, context.store),
      reporter_({.environment = context.environment,
                 .containerizer = context.containerizer,
                 .metrics = context.metrics,
                 .workload = workload_,
                 .master = master_,
                 .agent_id = agent_id_,
                 .self = self_,
                 .amend = std::move(context.amend),
                 .on_task_completed =
                     [this](Executor& executor) {
                       terminator_.CompleteIfDone(executor);
                     }},
                context.store, context.options.update_observer),
      command_tasks_(context.environment, context.options,
                     context.containerizer,
                     context.consoles ? *context.consoles : no_consoles_,
                     std::bind_front(&TaskReporter::Update, &reporter_)),
      terminator_({.clock = context.environment.clock(),
                   .options = context.options,
                   .store = context.store,
                   .containerizer = context.containerizer,
                   .sandboxes = context.sandboxes,
                   .workload = workload_,
                   .master = master_,
                   .files = files_,
                   .reporter = reporter_,
                   .agent_id = agent_id_,
                   .marks = &marks_},
                  context.metrics),
      launcher_({.environment = context.environment,
                 .options = context.options,
                 .store = context.store,
                 .containerizer = context.containerizer,
                 .workload = workload_,
                 .files = files_,
                 .terminator = terminator_,
                 .agent_id = agent_id_,
                 .self = self_,
                 .command_tasks = &command_tasks_,
                 .marks = &marks_},
                context.metrics),
      dispatcher_({.store = context.store,
                   .containerizer = context.containerizer,
                   .workload = workload_,
                   .reporter = reporter_,
                   .terminator = terminator_,
                   .launcher = launcher_}),
      admission_({.options = context.options,
                  .workload = workload_,
                  .master = master_,
                  .reporter = reporter_,
                  .terminator = terminator_,
                  .launcher = launcher_,
                  .dispatcher = dispatcher_,
                  .screen = std::move(context.screen)}),
      subscriptions_({.clock = context.environment.clock(),
                      .agent_info = context.agent_info,
                      .workload = workload_,
                      .reporter = reporter_,
                      .terminator = terminator_,
                      .dispatcher = dispatcher_,
                      .admission = admission_}),
      recovery_({.options = context.options,
                 .paths = context.store.paths(),
                 .containerizer = context.containerizer,
                 .workload = workload_,
                 .files = files_,
                 .updates = reporter_.streams(),
                 .terminator = terminator_,
                 .launcher = launcher_,
                 .agent_id = agent_id_,
                 .self = self_,
                 .command_tasks = &command_tasks_,
                 .marks = &marks_}) {
  files_.ServeForgotten(agent_id_);
}

Executors::~Executors() = default;

void Executors::RunTask(wire::RunTask message) {
  admission_.RunTask(std::move(message));
}

void Executors::KillTask(const wire::KillTask& message) {
  dispatcher_.KillTask(message);
}

void Executors::Acknowledge(const wire::StatusUpdateAcknowledgement& message) {
  reporter_.streams().Acknowledge(
      {message.framework_id().value(), message.task_id().value()},
      message.uuid());
}

void Executors::ShutDownFramework(const std::string& framework_id) {
  terminator_.ShutDownFramework(framework_id);
}

void Executors::ShutDownExecutor(const std::string& framework_id,
                                 const std::string& executor_id) {
  Executor* executor = workload_.FindExecutor(framework_id, executor_id);
  if (executor != nullptr) terminator_.ShutDown(*executor);
}

void Executors::Reconcile(const wire::ReconcileTasks& message) {
  reporter_.Reconcile(message);
}

void Executors::SendMessage(const wire::FrameworkMessage& message) {
  relay_.ToExecutor(message);
}

void Executors::OnFrameworkReturned(const std::string& framework_id) {
  reporter_.streams().Repeat(framework_id);
}

void Executors::Subscribe(Executor& executor, const Call::Subscribe& call,
                          api::MediaType media,
                          std::unique_ptr<http::Stream> stream) {
  subscriptions_.Subscribe(executor, call, media, std::move(stream));
}

absl::Status Executors::Update(Executor& executor, TaskStatus status) {
  return reporter_.Update(executor, std::move(status));
}

void Executors::ForwardMessage(const Executor& executor,
                               const std::string& data) {
  relay_.ToScheduler(executor, data);
}

void Executors::OnMasterUp() {
  master_.OnConnected();
  reporter_.streams().Resume();
}

void Executors::OnMasterDown() {
  master_.OnDisconnected();
  admission_.DropPartialGroup();
  reporter_.streams().Pause();
}

void Executors::AddTo(wire::ReregisterAgent* message) {
  master_.DropPendingExits();
  const auto is_over = [this](const Executor& executor, const Task& task) {
    return reporter_.IsAcknowledged(executor, task);
  };
  Listing::Write(workload_, is_over, message);
}

void Executors::Restore(std::vector<RecoveredFramework> frameworks,
                        const std::vector<io::ContainerInfo>& running,
                        bool rebooted) {
  recovery_.Restore(std::move(frameworks), running, rebooted);
}

void Executors::ShutDown(std::function<void()> done) {
  terminator_.ShutDownAll([this, done = std::move(done)] {
    command_tasks_.OnShutDown();
    done();
  });
}

std::vector<QueueSize> Executors::queues() const {
  size_t most_completed = 0;
  for (const auto& [framework_id, framework] : workload_.frameworks()) {
    most_completed = std::max(most_completed, framework->completed.size());
  }
  std::vector<QueueSize> queues = reporter_.streams().queues();
  queues.push_back(UnreadEvents(workload_));
  queues.push_back(
      {"completed executors", most_completed, kMaxCompletedExecutors, true});
  queues.push_back({"completed frameworks", workload_.completed().size(),
                    kMaxCompletedFrameworks, true});
  return queues;
}

void Executors::CheckInvariants() const {
  reporter_.streams().CheckInvariants();
  for (const auto& [framework_id, framework] : workload_.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      CHECK_EQ(executor->run->framework_id, framework_id);
      size_t queued = 0;
      for (const auto& [task_id, task] : executor->tasks) {
        queued += task.phase == Task::Phase::kQueued;
        CHECK_EQ(task.phase == Task::Phase::kTerminated,
                 api::IsTerminal(task.state))
            << task_id;
      }
      CHECK_EQ(queued, executor->queue.size()) << id;
      if (executor->state != Executor::State::kTerminated) continue;
      CHECK(executor->stream == nullptr) << id;
      CHECK(!executor->HasLiveTasks()) << id;
    }
  }
}

}  // namespace quorate::agent
