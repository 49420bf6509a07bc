#ifndef QUORATE_CORE_CHRONOS_ENGINE_TASK_TRACKER_H_
#define QUORATE_CORE_CHRONOS_ENGINE_TASK_TRACKER_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/chronos/engine/job_table.h"
#include "core/chronos/engine/outbox.h"
#include "core/chronos/engine/run_ledger.h"
#include "core/chronos/job/options.h"

namespace quorate::chronos {

// What a Mesos status update proves about a task.
enum class TaskFate {
  kStaging,  // The master has the task.
  kRunning,
  kUnreachable,
  kFinished,
  kFailed,
  kInvalid,  // The master refused the task; a retry would fail too.
  kKilled,   // At the request of Chronos, or by a drain or a shutdown.
  // The master dropped the task, or its agent is registered and does not have
  // it. Agents keep each update until it is acknowledged, so a task of which no
  // update was stored has never started.
  kAbsent,
  kGone,       // Not running any more, but its result is unknown.
  kUnknown,    // It is given up, and may still be running.
  kForgotten,  // The master has no record of its agent. It may still be
               // running.
};

inline bool IsAlive(TaskFate fate) {
  return fate == TaskFate::kStaging || fate == TaskFate::kRunning;
}

struct TaskUpdate {
  TaskRef task;
  TaskFate fate = TaskFate::kUnknown;
  std::string state;  // "TASK_RUNNING"
  std::string message;
  bool out_of_memory = false;
};

struct Placement {
  std::string agent_id;
  std::string hostname;
  std::string agent_address;
};

// Follows open runs through their attempts.
//
// Invariant: a run gets another attempt only if the previous one is known not
// to be running. If that cannot be known, the run is recorded as lost.
//
// A job that is not concurrent starts no run while a task with its name may
// still be running, even if the job was deleted in between. A run on an agent
// that is unreachable or forgotten therefore stays open until that agent
// returns or an operator retires it.
class TaskTracker {
 public:
  static constexpr int kMaxUndelivered = 20;
  static constexpr int kMaxStoredAttempts = 10;

  // All arguments outlive the tracker.
  TaskTracker(JobTable& table, RunLedger& ledger, const RunPolicy& policy,
              Outbox& outbox, Counters& counters)
      : table_(table),
        ledger_(ledger),
        policy_(policy),
        outbox_(outbox),
        counters_(counters) {}

  // Indexes the tasks of a table that has just been loaded.
  void Recover();

  // Records the intent to launch `job.NextToLaunch()`. The caller may send the
  // task once, after the table's changes are durable.
  const Run& Launch(Job& job, const Placement& placement, Millis now);

  // Repeated updates and updates of unknown tasks are allowed. An unknown task
  // that is running is killed.
  void OnUpdate(const TaskUpdate& update, Millis now);
  // Ends the waits of the job's runs that are over at `now`.
  void OnTime(Job& job, Millis now);
  // Limits each retry delay and unreachable timeout to its configured length.
  void OnClockMovedBack(Millis now);

  // Kills the job's tasks and cancels its other open runs.
  void KillRuns(Job& job, Millis now);
  // Stops the task, and then queues its run again. Does nothing unless the run
  // is among Preemptible().
  void Preempt(const std::string& task_id);
  // The running runs of preemptible jobs, and those that are giving way.
  std::vector<const Run*> Preemptible() const;
  // Kills the tasks of a job that is about to be erased.
  void Abandon(Job& job);
  // The master has removed the framework, and no task will be reported again.
  void LoseAll(absl::string_view reason, Millis now);

  // The job and the attempt of a task that has not ended; otherwise both null.
  std::pair<const Job*, const Attempt*> Find(const std::string& task_id) const;
  // The tasks of open runs, and the orphans.
  std::vector<TaskRef> Tracked() const;

 private:
  std::string NewTaskId(const Job& job, const Run& run) const;
  void OnUntrackedUpdate(const TaskUpdate& update);
  void OnAttemptEnded(Job& job, Run& run, TaskFate fate, bool was_delivered,
                      Millis now);
  void RetryOrClose(Job& job, Run& run, Run::State outcome,
                    const std::string& reason, Millis now);
  void Orphan(const Job& job, const Run& run);

  JobTable& table_;
  RunLedger& ledger_;
  const RunPolicy& policy_;
  Outbox& outbox_;
  Counters& counters_;
  // The task ID of each RUNNING run, to its job's name and its number.
  std::map<std::string, std::pair<std::string, uint64_t>> tasks_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_TASK_TRACKER_H_
