#include "core/agent/executors/executor_recovery.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "core/agent/executors/launching.h"
#include "core/base/mutation.h"
#include "core/protocol/api/task_validation.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;

namespace {

Executor::Cause CauseOfAbsence(const Executor& executor, bool rebooted) {
  const auto is_starting = [](const auto& task) {
    return task.second.state == mesos::v1::TASK_STAGING ||
           task.second.state == mesos::v1::TASK_STARTING;
  };
  // The agent's own tasks leave an exit status. An executor's process does not.
  if (!rebooted && !executor.in_agent &&
      !std::ranges::all_of(executor.tasks, is_starting)) {
    return {TaskStatus::REASON_EXECUTOR_TERMINATED,
            "Executor terminated while the agent was not running"};
  }
  return {
      .reason = TaskStatus::REASON_AGENT_RESTARTED,
      .message = rebooted
                     ? "The machine of the agent restarted"
                     : "The agent restarted and found no container of the task",
      .state = mesos::v1::TASK_GONE};
}

bool MustSubscribe(const Executor& executor) {
  return executor.state == Executor::State::kRegistering && !executor.in_agent;
}

}  // namespace

void ExecutorRecovery::Restore(std::vector<RecoveredFramework> frameworks,
                               const std::vector<io::ContainerInfo>& running,
                               bool rebooted) {
  std::map<std::string, int64_t> pids;
  for (const io::ContainerInfo& container : running) {
    pids[container.id] = container.pid;
  }
  std::vector<std::shared_ptr<const Run>> missing;
  std::vector<std::shared_ptr<const Run>> found;
  std::vector<ContainerConfig> configs;
  std::set<std::string> relaunched;
  for (RecoveredFramework& entry : frameworks) {
    Framework& framework = context_.workload.AddFramework(entry.info);
    for (RecoveredExecutor& executor : entry.executors) {
      RestoreExecutor(framework, std::move(executor));
    }
    for (const auto& [id, executor] : framework.executors) {
      const auto pid = pids.find(executor->run->container_id);
      if (!rebooted && pid == pids.end() && Relaunch(framework, *executor)) {
        relaunched.insert(executor->run->container_id);
        continue;
      }
      if (rebooted || pid == pids.end() || Mutated(Bug::kExecutorsForgotten)) {
        missing.push_back(executor->run);
        continue;
      }
      executor->pid = pid->second;
      if (executor->in_agent) {
        // Its end is reported, so the containerizer may destroy what is left.
        if (!executor->HasLiveTasks()) {
          missing.push_back(executor->run);
          continue;
        }
        context_.command_tasks->Add(framework.info, *executor)
            .Restore(context_.command_tasks->Claim(pid->first),
                     /*exited=*/pid->second == 0);
      }
      found.push_back(executor->run);
      configs.push_back(context_.launcher.Describe(*executor));
    }
  }
  context_.command_tasks->RemoveUnclaimed();
  context_.marks->RemoveAllBut(relaunched);
  // The containerizer destroys the other containers: those of frameworks
  // without checkpoints, and those of completed executors.
  context_.containerizer.Recover(std::move(configs), running);
  for (const auto& run : found) context_.launcher.Watch(run);
  for (const auto& run : missing) {
    Executor& executor = *context_.workload.FindRun(*run);
    executor.cause = CauseOfAbsence(executor, rebooted);
    context_.terminator.End(executor, {});
  }
}

// A container that has started is listed until its task is completed.
bool ExecutorRecovery::Relaunch(const Framework& framework,
                                Executor& executor) {
  if (!executor.in_agent || !executor.HasLiveTasks()) return false;
  Task& task = executor.tasks.begin()->second;
  const std::string& container_id = executor.run->container_id;
  // Earlier versions left no mark for a task that waits for its image.
  const bool is_pending = context_.marks->Has(container_id) ||
                          (task.state == mesos::v1::TASK_STARTING &&
                           api::NeedsOwnContainer(task.info));
  if (!is_pending || task.state == mesos::v1::TASK_RUNNING ||
      Mutated(NamedBug("agent.pending_launch_forgotten"))) {
    return false;
  }
  const executor::TaskRecord record =
      context_.command_tasks->Claim(container_id);
  CommandTask& command = context_.command_tasks->Add(framework.info, executor);
  if (record.progress().has_start_time()) return false;
  if (task.state == mesos::v1::TASK_STAGING && !record.progress().has_kill()) {
    task.phase = Task::Phase::kQueued;
    executor.queue.push_back(task.id());
  } else {
    command.Restore(record, /*exited=*/false);
  }
  context_.launcher.Launch(executor);
  return true;
}

void ExecutorRecovery::RestoreExecutor(Framework& framework,
                                       RecoveredExecutor recovered) {
  const std::string& id = recovered.record.info().executor_id().value();
  if (framework.executors.count(id) > 0) {
    // The older run has ended on disk before the newer one begins.
    LOG(ERROR) << "giving up run " << recovered.container_id << " of executor '"
               << id << "', because another run of it was recovered";
    return;
  }
  framework.executors[id] = std::make_unique<Executor>();
  Executor& executor = *framework.executors[id];
  executor.run = std::make_shared<Run>(
      Run{context_.agent_id, framework.id(), id, recovered.container_id});
  executor.info = recovered.record.info();
  executor.generated = recovered.record.generated();
  executor.in_agent = recovered.record.in_agent();
  executor.checkpointed = executor.recorded = true;
  executor.launched = executor.recovered = true;
  executor.user = UserOf(framework.info, executor.info,
                         executor.generated && !recovered.tasks.empty()
                             ? recovered.tasks.begin()->second.info
                             : mesos::v1::TaskInfo::default_instance());
  executor.sandbox = context_.paths.Sandbox(*executor.run);
  context_.files.Attach(executor);
  for (auto& [task_id, task] : recovered.tasks) {
    RestoreTask(executor, std::move(task));
  }
}

void ExecutorRecovery::RestoreTask(Executor& executor,
                                   RecoveredTask recovered) {
  const std::string task_id = recovered.info.task_id().value();
  Task& task = executor.tasks[task_id];
  task.info = std::move(recovered.info);
  task.launch = std::move(recovered.launch);
  task.phase = Task::Phase::kLaunched;
  task.durable = true;
  // Every acknowledged update was forwarded, and the next one may have been.
  size_t forwarded = 1;
  for (const RecoveredUpdate& update : recovered.updates) {
    if (update.status == nullptr) ++forwarded;
  }
  for (const RecoveredUpdate& update : recovered.updates) {
    if (update.status == nullptr) continue;
    if (task.phase != Task::Phase::kTerminated) task.Add(update.status);
    if (forwarded == 0) continue;
    --forwarded;
    task.forwarded_state = update.status->state();
    task.forwarded_uuid = update.status->uuid();
  }
  if (!context_.updates.Recover(executor.run, task_id, recovered.updates)) {
    context_.workload.CompleteTask(executor, task_id);
  }
}

bool ExecutorRecovery::AwaitsExecutors() const {
  for (const auto& [framework_id, framework] : context_.workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (MustSubscribe(*executor)) return true;
    }
  }
  return false;
}

void ExecutorRecovery::GiveUpMissing() {
  std::vector<std::shared_ptr<const Run>> missing;
  for (const auto& [framework_id, framework] : context_.workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (MustSubscribe(*executor)) {
        missing.push_back(executor->run);
      }
    }
  }
  for (const auto& run : missing) {
    Executor* executor = context_.workload.FindRun(*run);
    if (executor == nullptr) continue;
    context_.terminator.Terminate(
        *executor,
        Executor::Cause{TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT,
                        "Executor did not subscribe again in time"});
  }
}

}  // namespace quorate::agent
