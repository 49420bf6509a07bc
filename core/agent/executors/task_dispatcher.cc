#include "core/agent/executors/task_dispatcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/agent/executors/executor_events.h"
#include "core/agent/executors/launching.h"
#include "core/agent/executors/resize.h"
#include "core/agent/executors/task_groups.h"
#include "core/base/logging.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/protocol/work_dir/records.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;
using mesos::v1::executor::Event;

void TaskDispatcher::Queue(Executor& executor, wire::RunTask message) {
  const std::string task_id = message.task().task_id().value();
  Task& task = executor.tasks[task_id];
  task.info = std::move(*message.mutable_task());
  task.launch = message.launch();
  executor.queue.push_back(task_id);
  ResizeContainer(context_.containerizer, executor);
  if (!executor.checkpointed) return OnTaskDurable(*executor.run, task_id);
  Record(executor, task);
}

void TaskDispatcher::Record(Executor& executor, const Task& task) {
  const auto done = [this, run = executor.run, id = task.id()] {
    OnTaskDurable(*run, id);
  };
  api::LocalMessage<RunRecord> record;
  record->unsafe_arena_set_allocated_task(api::Borrow(task.info));
  record->unsafe_arena_set_allocated_launch(api::Borrow(task.launch));
  if (std::exchange(executor.recorded, true)) {
    return context_.store.Write(
        [run = executor.run,
         next = EncodeRecord(*record)](Checkpoints& checkpoints) {
          return checkpoints.Append(*run, next);
        },
        done);
  }
  record->mutable_executor()->unsafe_arena_set_allocated_info(
      api::Borrow(executor.info));
  record->mutable_executor()->set_generated(executor.generated);
  if (executor.in_agent) record->mutable_executor()->set_in_agent(true);
  const Framework& owner =
      *context_.workload.FindFramework(executor.run->framework_id);
  context_.store.Write(
      [run = executor.run, framework = EncodeRecord(owner.info),
       first = EncodeRecord(*record)](Checkpoints& checkpoints) {
        const absl::Status status = checkpoints.WriteFramework(*run, framework);
        return status.ok() ? checkpoints.BeginRun(*run, first) : status;
      },
      done);
}

void TaskDispatcher::OnTaskDurable(const Run& run, const std::string& task_id) {
  Executor* executor = context_.workload.FindRun(run);
  if (executor == nullptr) return;
  const auto task = executor->tasks.find(task_id);
  if (task != executor->tasks.end()) task->second.durable = true;
  if (executor->state == Executor::State::kRegistering && !executor->launched) {
    return context_.launcher.Launch(*executor);
  }
  SendQueued(*executor);
}

void TaskDispatcher::SendQueued(Executor& executor) {
  while (executor.state == Executor::State::kRunning &&
         executor.stream != nullptr && !executor.queue.empty()) {
    const Task& first = executor.tasks.at(executor.queue.front());
    const uint32_t group_size = first.launch.group_size();
    const std::vector<std::string> ids = QueuedGroupOf(executor, first);
    const auto is_durable = [&](const std::string& id) {
      return executor.tasks.at(id).durable;
    };
    if (ids.size() < group_size || !std::ranges::all_of(ids, is_durable))
      return;
    // A custom executor launches the containers of a group itself.
    if (group_size == 0 && !AttachVolumes(executor, first)) return;
    api::LocalMessage<Event> local;
    Event& event = *local;
    event.set_type(group_size > 0 ? Event::LAUNCH_GROUP : Event::LAUNCH);
    for (const std::string& id : ids) {
      Task& task = executor.tasks.at(id);
      executor.queue.pop_front();
      task.phase = Task::Phase::kLaunched;
      if (group_size > 0) {
        *event.mutable_launch_group()->mutable_task_group()->add_tasks() =
            task.info;
      } else {
        event.mutable_launch()->unsafe_arena_set_allocated_task(
            api::Borrow(task.info));
      }
    }
    SendEvent(executor, event);
  }
}

bool TaskDispatcher::AttachVolumes(Executor& executor, const Task& task) {
  if (IsBuiltIn(executor) || task.has_volumes_attached ||
      std::ranges::none_of(task.info.resources(), IsPersistentVolume)) {
    return true;
  }
  if (std::exchange(executor.attaching_volumes, true)) return false;
  std::vector<mesos::v1::Resource> volumes = SandboxVolumes(executor);
  AppendVolumes(task.info.resources(), &volumes);
  context_.containerizer.SetVolumes(
      executor.run->container_id, std::move(volumes),
      [this, run = executor.run, id = task.id(),
       launch = task.launch.SerializeAsString()](const absl::Status& status) {
        Executor* const owner = context_.workload.FindRun(*run);
        if (owner == nullptr) return;
        owner->attaching_volumes = false;
        const auto it = owner->tasks.find(id);
        // The task may have been killed, and its id used again.
        if (it != owner->tasks.end() &&
            it->second.phase == Task::Phase::kQueued &&
            it->second.launch.SerializeAsString() == launch) {
          it->second.has_volumes_attached = status.ok();
          if (!status.ok()) {
            KillQueued(*owner, it->second,
                       {mesos::v1::TASK_FAILED,
                        TaskStatus::REASON_CONTAINER_UPDATE_FAILED,
                        std::string(status.message())});
          }
        }
        if (Executor* const live = context_.workload.FindRun(*run))
          SendQueued(*live);
      });
  return false;
}

void TaskDispatcher::KillTask(const wire::KillTask& message) {
  const std::string& task_id = message.task_id().value();
  const Workload::Place place =
      context_.workload.FindTask(message.framework_id().value(), task_id);
  if (place.framework == nullptr) {
    LOG(WARNING) << "not killing task '" << task_id
                 << "' of an unknown framework";
    return;
  }
  if (place.task == nullptr) {
    return context_.reporter.ReportUnknown(
        place.framework->info, task_id,
        {DroppedState(place.framework->info),
         TaskStatus::REASON_EXECUTOR_TERMINATED, "Cannot find executor"});
  }
  LOG_IF(INFO, LogsInfo()) << "killing task '" << task_id << "'";
  Executor& executor = *place.executor;
  switch (place.task->phase) {
    case Task::Phase::kQueued:
      return KillQueued(
          executor, *place.task,
          {mesos::v1::TASK_KILLED, TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH,
           "Killed before delivery to the executor"});
    case Task::Phase::kLaunched:
      return context_.terminator.KillTask(executor, *place.task,
                                          message.has_kill_policy()
                                              ? message.kill_policy()
                                              : place.task->info.kill_policy());
    case Task::Phase::kTerminated:
      return;
  }
}

void TaskDispatcher::KillQueued(Executor& executor, const Task& task,
                                const TaskOutcome& outcome) {
  for (const std::string& id : QueuedGroupOf(executor, task)) {
    context_.reporter.Report(executor, executor.tasks.at(id), outcome);
  }
  // An executor that never received a task would not exit by itself.
  if (!executor.HasLiveTasks() &&
      (IsBuiltIn(executor) ||
       executor.state == Executor::State::kRegistering)) {
    return context_.terminator.ShutDown(executor);
  }
  ResizeContainer(context_.containerizer, executor);
}

}  // namespace quorate::agent
