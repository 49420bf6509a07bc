#include "core/agent/lifecycle/drain.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/agent/executors/launching.h"
#include "core/protocol/wire/agent_list.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskStatus;

constexpr io::Duration kPollInterval = std::chrono::milliseconds(250);
// A kill is lost if the executor's stream breaks just after it was written.
constexpr io::Duration kKillInterval = std::chrono::seconds(15);
// For a custom executor to report its tasks' ends after max_grace_period.
constexpr io::Duration kReportTime = std::chrono::seconds(2);

bool HasLiveTasks(const Workload& workload) {
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->HasLiveTasks()) return true;
    }
  }
  return false;
}

bool IsDrainedLast(const Task& task) {
  return std::ranges::any_of(
      task.info.labels().labels(),
      [](const auto& label) { return label.key() == wire::kDrainLastLabel; });
}

}  // namespace

void Drain::Start(const mesos::v1::DrainConfig& config) {
  if (!record_.has_value()) {
    if (!HasLiveTasks(executors_.workload())) {
      return ShutDownExecutors(/*overdue=*/false);
    }
    LOG(INFO) << "draining: killing all tasks";
    record_.emplace().mutable_start_time()->set_nanoseconds(
        clock_.WallNow().time_since_epoch().count());
  }
  *record_->mutable_config() = config;
  store_.Write(
      [record = *record_](Checkpoints& checkpoints) {
        return checkpoints.WriteDrain(record);
      },
      [] {});
  Resume();
}

void Drain::Resume() {
  if (!record_.has_value()) return;
  KillTasks();
  Poll();
}

bool Drain::MayKillLastTasks() const {
  for (const auto& [framework_id, framework] :
       executors_.workload().frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      for (const auto& [task_id, task] : executor->tasks) {
        if (task.phase != Task::Phase::kTerminated && !IsDrainedLast(task))
          return IsOverdue();
      }
    }
  }
  return true;
}

void Drain::KillTasks() {
  const bool kills_all = MayKillLastTasks();
  spares_last_tasks_ = false;
  std::vector<wire::KillTask> kills;
  const Workload& workload = executors_.workload();
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      for (const auto& [task_id, task] : executor->tasks) {
        wire::KillTask& kill = kills.emplace_back();
        kill.mutable_framework_id()->set_value(framework_id);
        kill.mutable_task_id()->set_value(task_id);
      }
    }
  }
  for (wire::KillTask& kill : kills) {
    // Killing one task of a queued group ends the others.
    const Task* task =
        workload.FindTask(kill.framework_id().value(), kill.task_id().value())
            .task;
    if (task == nullptr || task->phase == Task::Phase::kTerminated) continue;
    if (!kills_all && IsDrainedLast(*task)) {
      spares_last_tasks_ = true;
      continue;
    }
    LimitGrace(&kill);
    executors_.KillTask(kill);
  }
  kill_again_ = clock_.RunAfter(kKillInterval, [this] { KillTasks(); });
}

void Drain::Poll() {
  poll_ = clock_.RunAfter(kPollInterval, [this] { Poll(); });
  if (spares_last_tasks_ && MayKillLastTasks()) KillTasks();
  if (IsOverdue()) ShutDownExecutors(/*overdue=*/true);
  FinishIfDone();
}

bool Drain::IsOverdue() const {
  if (!record_->config().has_max_grace_period()) return false;
  const io::Duration elapsed =
      clock_.WallNow().time_since_epoch() -
      io::Duration(record_->start_time().nanoseconds());
  return (elapsed - kReportTime).count() >
         record_->config().max_grace_period().nanoseconds();
}

void Drain::FinishIfDone() {
  if (!record_.has_value() || HasLiveTasks(executors_.workload())) return;
  LOG(INFO) << "draining: all tasks have ended";
  record_.reset();
  poll_.Cancel();
  kill_again_.Cancel();
  // The store writes in order, so no later task is recorded before this.
  store_.Write(
      [](Checkpoints& checkpoints) { return checkpoints.RemoveDrain(); },
      [] {});
  ShutDownExecutors(/*overdue=*/false);
}

void Drain::ShutDownExecutors(bool overdue) {
  std::vector<std::pair<std::string, std::string>> ids;
  for (const auto& [framework_id, framework] :
       executors_.workload().frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      // The kill itself has a deadline for a built-in executor.
      if (executor->HasLiveTasks() && (!overdue || IsBuiltIn(*executor)))
        continue;
      ids.emplace_back(framework_id, id);
    }
  }
  for (const auto& [framework_id, id] : ids) {
    executors_.ShutDownExecutor(framework_id, id);
  }
}

void Drain::LimitGrace(wire::KillTask* kill) const {
  if (!record_.has_value() || !record_->config().has_max_grace_period()) return;
  const Task* task =
      executors_.workload()
          .FindTask(kill->framework_id().value(), kill->task_id().value())
          .task;
  if (task == nullptr) return;
  const mesos::v1::KillPolicy& policy =
      kill->has_kill_policy() ? kill->kill_policy() : task->info.kill_policy();
  // As in Mesos, a task without a kill policy gets the whole period.
  int64_t grace = record_->config().max_grace_period().nanoseconds();
  if (policy.has_grace_period()) {
    grace = std::min(grace, policy.grace_period().nanoseconds());
  }
  kill->mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(grace);
}

void Drain::Amend(const Framework& framework, TaskStatus* status) const {
  if (!record_.has_value()) return;
  if (status->source() == TaskStatus::SOURCE_AGENT && status->has_reason() &&
      status->reason() == TaskStatus::REASON_EXECUTOR_TERMINATED) {
    status->set_state(mesos::v1::TASK_KILLED);
  }
  const bool killed = status->state() == mesos::v1::TASK_KILLED;
  if (!killed && status->state() != mesos::v1::TASK_KILLING) return;
  status->set_reason(TaskStatus::REASON_AGENT_DRAINING);
  const bool partition_aware =
      DroppedState(framework.info) == mesos::v1::TASK_DROPPED;
  if (killed && partition_aware && record_->config().mark_gone()) {
    status->set_state(mesos::v1::TASK_GONE_BY_OPERATOR);
  }
}

}  // namespace quorate::agent
