#include "core/chronos/engine/task_tracker.h"

#include <glog/logging.h>

#include <algorithm>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"

namespace quorate::chronos {
namespace {

constexpr size_t kMaxTaskIdBytes = 255;
constexpr size_t kMaxMessageBytes = 500;

Millis ToMillis(io::Duration duration) {
  return std::chrono::ceil<std::chrono::milliseconds>(duration).count();
}

TaskRef TaskOf(const Run& run) {
  return {LastAttempt(run).task_id(), LastAttempt(run).agent_id()};
}

std::vector<uint64_t> OpenRunNumbers(const Job& job) {
  std::vector<uint64_t> numbers;
  for (const auto& [number, run] : job.open_runs) numbers.push_back(number);
  return numbers;
}

bool HasTask(const Job& job, const std::string& task_id) {
  for (const auto* runs : {&job.open_runs, &job.history}) {
    for (const auto& [number, run] : *runs) {
      for (const Attempt& attempt : run.attempts()) {
        if (attempt.task_id() == task_id) return true;
      }
    }
  }
  return false;
}

void Requeue(Run& run) {
  run.set_state(Run::QUEUED);
  // Epsilon limits when a run starts, not when it is retried.
  run.set_wake_ms(run.failures() + run.preemptions() == 0 ? run.deadline_ms()
                                                          : 0);
}

bool IsPreemptible(const Job& job, const Run& run) {
  return job.definition.preemptible() || run.giving_way() ||
         Mutated(NamedBug("chronos.preempts_any_job"));
}

const char* KindOfEnd(const TaskUpdate& update) {
  if (update.out_of_memory) return history::kind::kOutOfMemory;
  switch (update.fate) {
    case TaskFate::kFinished:
      return history::kind::kFinished;
    case TaskFate::kFailed:
    case TaskFate::kInvalid:
      return history::kind::kFailed;
    case TaskFate::kKilled:
      return history::kind::kStopped;
    default:
      return history::kind::kLost;
  }
}

history::Event EndOf(const Job& job, const Run& run, const char* kind,
                     std::string message) {
  const Attempt& attempt = LastAttempt(run);
  return {.subject = job.name(),
          .kind = kind,
          .message = std::move(message),
          .host = attempt.hostname(),
          .task = {
              {attempt.task_id(), attempt.framework_id(), attempt.agent_id()}}};
}

}  // namespace

void TaskTracker::Recover() {
  for (const auto& [name, job] : table_.jobs()) {
    for (const auto& [number, run] : job.open_runs) {
      if (run.state() != Run::RUNNING) continue;
      tasks_[LastAttempt(run).task_id()] = {name, number};
    }
  }
}

// "ct:DUE:ATTEMPT:JOB:ARGUMENTS", which existing tools parse. If that ID has
// been used, the next free millisecond stands in for the due time.
std::string TaskTracker::NewTaskId(const Job& job, const Run& run) const {
  std::string arguments = run.arguments().empty()
                              ? absl::StrJoin(job.definition.arguments(), " ")
                              : run.arguments();
  arguments.resize(std::min(arguments.size(), kMaxTaskIdBytes));
  std::replace_if(
      arguments.begin(), arguments.end(),
      [](char c) { return !absl::ascii_isalnum(c) && c != '-' && c != '.'; },
      '_');
  for (Millis stamp = run.due_ms() + run.undelivered() + run.preemptions();;
       ++stamp) {
    std::string id = absl::StrCat("ct:", stamp, ":", run.failures(), ":",
                                  job.name(), ":", arguments);
    id.resize(std::min(id.size(), kMaxTaskIdBytes));
    if (!HasTask(job, id) && !table_.orphans().contains(id)) return id;
  }
}

const Run& TaskTracker::Launch(Job& job, const Placement& placement,
                               Millis now) {
  Run& run = job.open_runs.at(CHECK_NOTNULL(job.NextToLaunch())->number());
  std::string task_id = NewTaskId(job, run);
  if (run.attempts_size() >= kMaxStoredAttempts) {
    run.mutable_attempts()->DeleteSubrange(0, 1);
  }
  Attempt& attempt = *run.add_attempts();
  attempt.set_task_id(task_id);
  attempt.set_number(run.failures());
  attempt.set_agent_id(placement.agent_id);
  attempt.set_hostname(placement.hostname);
  attempt.set_agent_address(placement.agent_address);
  attempt.set_framework_id(table_.framework_id());
  attempt.set_launched_ms(now);
  run.set_state(Run::RUNNING);
  run.clear_wake_ms();
  table_.SaveRun(job, run);
  tasks_[std::move(task_id)] = {job.name(), run.number()};
  ++counters_.launched;
  return run;
}

void TaskTracker::OnUpdate(const TaskUpdate& update, Millis now) {
  const auto tracked = tasks_.find(update.task.task_id);
  if (tracked == tasks_.end()) return OnUntrackedUpdate(update);
  Job& job = *table_.Find(tracked->second.first);
  Run& run = job.open_runs.at(tracked->second.second);
  Attempt& attempt = LastAttempt(run);
  if (IsAlive(update.fate) && (run.kill_requested() || run.giving_way())) {
    outbox_.kills.push_back(TaskOf(run));
  }
  // Every state but TASK_STAGING is stored, so an empty state means that there
  // is no sign of the task having reached its agent.
  const bool was_delivered = !attempt.state().empty();
  if (update.fate == TaskFate::kStaging && !was_delivered) return;
  if (update.state == attempt.state() && update.fate != TaskFate::kUnknown)
    return;
  attempt.set_state(update.state);
  attempt.set_message(update.message.substr(0, kMaxMessageBytes));
  run.clear_wake_ms();
  table_.SaveRun(job, run);
  if (update.fate == TaskFate::kUnreachable ||
      (update.fate == TaskFate::kForgotten && !job.definition.concurrent())) {
    run.set_wake_ms(now + ToMillis(policy_.unreachable_timeout));
  } else if (!IsAlive(update.fate)) {
    attempt.set_ended_ms(now);
    outbox_.events.push_back(EndOf(
        job, run, KindOfEnd(update),
        absl::StrCat(run.giving_way() ? "preempted for a service: " : "",
                     update.message.empty() ? update.state : update.message)));
    tasks_.erase(tracked);
    OnAttemptEnded(job, run, update.fate, was_delivered, now);
  } else if (update.fate == TaskFate::kRunning && attempt.started_ms() == 0) {
    attempt.set_started_ms(now);
  }
}

void TaskTracker::OnUntrackedUpdate(const TaskUpdate& update) {
  const Job* job = table_.SetOrphanState(update.task.task_id, update.state);
  // A forgotten task is kept only while a job waits for it.
  const bool is_awaited = update.fate == TaskFate::kForgotten &&
                          job != nullptr && !job->definition.concurrent();
  if (IsAlive(update.fate)) {
    outbox_.kills.push_back(update.task);
  } else if (update.fate != TaskFate::kUnreachable && !is_awaited) {
    table_.RemoveOrphan(update.task.task_id);
  }
}

void TaskTracker::OnAttemptEnded(Job& job, Run& run, TaskFate fate,
                                 bool was_delivered, Millis now) {
  const Attempt& attempt = LastAttempt(run);
  const std::string reason =
      absl::StrCat(attempt.state(), attempt.message().empty() ? "" : ": ",
                   attempt.message());
  const bool gave_way =
      run.giving_way() && !Mutated(NamedBug("chronos.preemption_uses_retry"));
  run.clear_giving_way();
  if (fate == TaskFate::kFinished) {
    ledger_.Close(job, run, Run::SUCCEEDED, "", now);
  } else if (fate == TaskFate::kUnknown || fate == TaskFate::kForgotten) {
    ledger_.Close(job, run, Run::LOST, reason, now);
  } else if (run.kill_requested()) {
    ledger_.Close(job, run, Run::KILLED, reason, now);
  } else if (fate == TaskFate::kInvalid) {
    ledger_.Close(job, run, Run::FAILED, reason, now);
  } else if (gave_way || (fate == TaskFate::kAbsent && !was_delivered &&
                          run.undelivered() < kMaxUndelivered)) {
    if (gave_way) {
      run.set_preemptions(run.preemptions() + 1);
      LastAttempt(run).set_message("preempted to make room for a service");
    } else {
      run.set_undelivered(run.undelivered() + 1);
    }
    Requeue(run);
    if (job.definition.disabled()) {
      ledger_.CancelWaitingRuns(job, "the job was disabled", now);
    }
  } else {
    // A kill that the user did not ask for is a failure like any other.
    const bool failed = fate == TaskFate::kFailed || fate == TaskFate::kKilled;
    RetryOrClose(job, run, failed ? Run::FAILED : Run::LOST, reason, now);
  }
}

void TaskTracker::RetryOrClose(Job& job, Run& run, Run::State outcome,
                               const std::string& reason, Millis now) {
  // As in the original, a job that is already failing gets no retries.
  if (run.failures() >= job.definition.retries() ||
      job.state.errors_since_last_success() > 0 ||
      (job.definition.disabled() && run.trigger() != Run::MANUAL)) {
    return ledger_.Close(job, run, outcome, reason, now);
  }
  run.set_failures(run.failures() + 1);
  run.set_state(Run::RETRYING);
  run.set_wake_ms(now + ToMillis(policy_.retry_delay));
}

void TaskTracker::OnTime(Job& job, Millis now) {
  for (const uint64_t number : OpenRunNumbers(job)) {
    // A lost run can disable the job, which closes its waiting runs.
    if (!job.open_runs.contains(number)) continue;
    Run& run = job.open_runs.at(number);
    if (run.wake_ms() == 0 || run.wake_ms() > now) continue;
    if (run.state() == Run::RETRYING) {
      Requeue(run);
      table_.SaveRun(job, run);
    } else if (run.state() == Run::QUEUED) {
      ledger_.Close(job, run, Run::MISSED,
                    "it could not be launched within its epsilon", now);
    } else if (!job.definition.concurrent()) {
      // The job may have become concurrent by the next time.
      run.set_wake_ms(now +
                      std::max(ToMillis(policy_.unreachable_timeout), kMinute));
      table_.SaveRun(job, run);
    } else {
      outbox_.events.push_back(
          EndOf(job, run, history::kind::kLost,
                "given up while its host was unreachable"));
      Orphan(job, run);
      ledger_.Close(job, run, Run::LOST,
                    "its agent stayed unreachable; the task is killed if the "
                    "agent returns",
                    now);
    }
  }
}

void TaskTracker::OnClockMovedBack(Millis now) {
  for (Job* job : table_.agenda().Due(std::numeric_limits<Millis>::max())) {
    for (auto& [number, run] : job->open_runs) {
      const Millis latest = now + ToMillis(run.state() == Run::RETRYING
                                               ? policy_.retry_delay
                                               : policy_.unreachable_timeout);
      if (run.state() == Run::QUEUED || run.wake_ms() <= latest) continue;
      run.set_wake_ms(latest);
      table_.SaveRun(*job, run);
    }
  }
}

void TaskTracker::KillRuns(Job& job, Millis now) {
  for (const uint64_t number : OpenRunNumbers(job)) {
    Run& run = job.open_runs.at(number);
    if (run.state() != Run::RUNNING) {
      ledger_.Close(job, run, Run::KILLED, "killed while it was waiting", now);
      continue;
    }
    run.set_kill_requested(true);
    table_.SaveRun(job, run);
    outbox_.kills.push_back(TaskOf(run));
  }
}

void TaskTracker::Preempt(const std::string& task_id) {
  const auto tracked = tasks_.find(task_id);
  if (tracked == tasks_.end()) return;
  Job& job = *table_.Find(tracked->second.first);
  Run& run = job.open_runs.at(tracked->second.second);
  if (!IsPreemptible(job, run) || run.giving_way()) return;
  run.set_giving_way(true);
  table_.SaveRun(job, run);
  outbox_.kills.push_back(TaskOf(run));
}

std::vector<const Run*> TaskTracker::Preemptible() const {
  std::vector<const Run*> runs;
  for (const auto& [task_id, owner] : tasks_) {
    const Job& job = *table_.Find(owner.first);
    const Run& run = job.open_runs.at(owner.second);
    if (IsPreemptible(job, run)) runs.push_back(&run);
  }
  return runs;
}

void TaskTracker::Abandon(Job& job) {
  for (const auto& [number, run] : job.open_runs) {
    if (run.state() != Run::RUNNING) continue;
    outbox_.events.push_back(
        EndOf(job, run, history::kind::kStopped, "its job was deleted"));
    Orphan(job, run);
  }
}

void TaskTracker::Orphan(const Job& job, const Run& run) {
  const TaskRef task = TaskOf(run);
  tasks_.erase(task.task_id);
  table_.AddOrphan(job.name(), LastAttempt(run));
  outbox_.kills.push_back(task);
}

void TaskTracker::LoseAll(absl::string_view reason, Millis now) {
  for (const TaskRef& task : Tracked()) {
    OnUpdate({.task = task,
              .fate = TaskFate::kUnknown,
              .state = "TASK_UNKNOWN",
              .message = std::string(reason)},
             now);
  }
}

std::pair<const Job*, const Attempt*> TaskTracker::Find(
    const std::string& task_id) const {
  const auto task = tasks_.find(task_id);
  if (task == tasks_.end()) return {};
  const Job* job = table_.Find(task->second.first);
  return {job, &LastAttempt(job->open_runs.at(task->second.second))};
}

std::vector<TaskRef> TaskTracker::Tracked() const {
  std::vector<TaskRef> tracked;
  tracked.reserve(tasks_.size() + table_.orphans().size());
  for (const auto& [task_id, owner] : tasks_) {
    tracked.push_back(
        TaskOf(table_.Find(owner.first)->open_runs.at(owner.second)));
  }
  for (const auto& [task_id, agent_id] : table_.orphans()) {
    tracked.push_back({task_id, agent_id});
  }
  return tracked;
}

}  // namespace quorate::chronos
