#include "core/agent/executors/executor_subscriptions.h"

#include <glog/logging.h>

#include <set>
#include <string>
#include <utility>

#include "core/agent/executors/executor_events.h"
#include "core/agent/executors/launching.h"
#include "core/base/logging.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/work_dir/ids.h"

namespace quorate::agent {

using mesos::v1::KillPolicy;
using mesos::v1::TaskStatus;
using mesos::v1::executor::Call;
using mesos::v1::executor::Event;

namespace {

// Over a slow connection, a subscription can arrive after a newer one and list
// too few tasks. The executor then subscribes again within this time.
constexpr io::Duration kStaleSubscription = std::chrono::seconds(5);

}  // namespace

void ExecutorSubscriptions::Subscribe(Executor& executor,
                                      const Call::Subscribe& call,
                                      api::MediaType media,
                                      std::unique_ptr<http::Stream> stream) {
  executor.media = media;
  executor.stream = std::move(stream);
  executor.stream->OnClosed([&executor] {
    LOG_IF(INFO, LogsInfo())
        << "executor '" << executor.id() << "' closed its subscription";
    executor.stream.reset();
  });
  LOG_IF(INFO, LogsInfo()) << "executor '" << executor.id() << "' of framework "
                           << executor.run->framework_id << " subscribed";
  if (executor.state == Executor::State::kTerminating) {
    return SendShutdown(executor);
  }
  if (executor.state == Executor::State::kRegistering) {
    executor.state = Executor::State::kRunning;
    executor.deadline.Cancel();
  }
  api::LocalMessage<Event> local;
  Event& event = *local;
  event.set_type(Event::SUBSCRIBED);
  Event::Subscribed& subscribed = *event.mutable_subscribed();
  subscribed.unsafe_arena_set_allocated_executor_info(
      api::Borrow(executor.info));
  subscribed.unsafe_arena_set_allocated_framework_info(api::Borrow(
      context_.workload.FindFramework(executor.run->framework_id)->info));
  subscribed.unsafe_arena_set_allocated_agent_info(
      api::Borrow(context_.agent_info));
  subscribed.mutable_container_id()->set_value(executor.run->container_id);
  SendEvent(executor, event);
  SendHeartbeats(context_.clock, executor);
  AdoptTasks(executor, call);
  for (const Call::Update& update : call.unacknowledged_updates()) {
    const absl::Status taken =
        context_.reporter.Update(executor, update.status());
    if (!taken.ok()) LOG(WARNING) << taken;
  }
  CompareTasks(executor, call);
  context_.dispatcher.SendQueued(executor);
}

void ExecutorSubscriptions::AdoptTasks(Executor& executor,
                                       const Call::Subscribe& call) {
  const Framework& framework =
      *context_.workload.FindFramework(executor.run->framework_id);
  for (const mesos::v1::TaskInfo& info : call.unacknowledged_tasks()) {
    const std::string& task_id = info.task_id().value();
    if (!ValidateId(task_id).ok() || executor.HasHad(task_id)) continue;
    const auto reject = [&](const char* reason) {
      LOG(ERROR) << "killing task '" << task_id << "': " << reason;
      Task untracked;
      untracked.info = info;
      SendKill(executor, untracked, {});
    };
    if (context_.workload.FindTask(framework.id(), task_id).task != nullptr) {
      reject("the framework has launched it again, with another executor");
    } else if (!context_.admission.ReserveListing(framework.info, info)) {
      reject(
          "the agent's tasks would exceed the size limit of a registration "
          "message");
    } else {
      Task& task = executor.tasks[task_id];
      task.info = info;
      task.phase = Task::Phase::kLaunched;
    }
  }
}

void ExecutorSubscriptions::CompareTasks(Executor& executor,
                                         const Call::Subscribe& call) {
  std::set<std::string> listed;
  for (const mesos::v1::TaskInfo& info : call.unacknowledged_tasks()) {
    listed.insert(info.task_id().value());
  }
  bool any_missing = false;
  for (auto& [task_id, task] : executor.tasks) {
    if (task.phase != Task::Phase::kLaunched) continue;
    // An earlier kill may not have arrived, so its grace period begins anew.
    task.kill_started.reset();
    task.kill_deadline.Cancel();
    task.kill_overdue = false;
    task.missing = task.statuses.empty() && listed.count(task_id) == 0;
    any_missing |= task.missing;
    if (!task.missing && task.kill.has_value()) {
      context_.terminator.KillTask(executor, task, KillPolicy(*task.kill));
    }
  }
  executor.comparison.Cancel();
  if (!any_missing) return DropLost(executor);
  executor.comparison = context_.clock.RunAfter(
      kStaleSubscription, [this, &executor] { DropLost(executor); });
}

void ExecutorSubscriptions::DropLost(Executor& executor) {
  // A disconnected executor is compared again at its next subscription.
  if (executor.state != Executor::State::kRunning ||
      executor.stream == nullptr) {
    return;
  }
  const Framework& framework =
      *context_.workload.FindFramework(executor.run->framework_id);
  for (auto& [task_id, task] : executor.tasks) {
    if (!std::exchange(task.missing, false)) continue;
    if (task.statuses.empty()) {
      context_.reporter.Report(
          executor, task,
          {DroppedState(framework.info), TaskStatus::REASON_AGENT_RESTARTED,
           "Task was lost on its way to the executor"});
    } else if (task.phase == Task::Phase::kLaunched && task.kill.has_value()) {
      context_.terminator.KillTask(executor, task, KillPolicy(*task.kill));
    }
  }
  if (IsBuiltIn(executor) && !executor.HasLiveTasks())
    context_.terminator.ShutDown(executor);
}

}  // namespace quorate::agent
