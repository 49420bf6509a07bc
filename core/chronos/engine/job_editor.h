#ifndef QUORATE_CORE_CHRONOS_ENGINE_JOB_EDITOR_H_
#define QUORATE_CORE_CHRONOS_ENGINE_JOB_EDITOR_H_

#include <cstddef>

#include "absl/status/status.h"
#include "core/chronos/engine/job_table.h"
#include "core/chronos/engine/run_ledger.h"
#include "core/chronos/engine/task_tracker.h"
#include "core/chronos/job/job_reader.h"

namespace quorate::chronos {

// Creates, replaces and deletes jobs.
//
// Invariant: every parent exists, and the dependency graph has no cycle.
class JobEditor {
 public:
  static constexpr size_t kMaxJobs = 100000;

  // All arguments outlive the editor.
  JobEditor(JobTable& table, RunLedger& ledger, TaskTracker& tasks)
      : table_(table), ledger_(ledger), tasks_(tasks) {}

  // `definition` comes from ReadJob. A replaced job keeps its counters, its
  // history, its running tasks and, if Schedule::IsContinuedBy, its cursor.
  // InvalidArgument for a missing parent, a cycle or too many jobs; nothing is
  // changed then. A new job starts with `counters`.
  absl::Status Put(JobDefinition definition, Millis now,
                   const PostedCounters& counters = {});

  // Kills the job's tasks. Its children inherit its parents. A child that is
  // left without a parent takes over the job's schedule and cursor.
  void Delete(Job& job, Millis now);

  // Moves back the endless schedules that have consumed times far in the
  // future. As in cron, a jump of more than 3 hours counts as the correction of
  // a clock.
  void ResumeAfterWrongClock(Millis now);

 private:
  absl::Status CheckParents(const JobDefinition& definition) const;
  void Bequeath(const Job& job, Job& child, Millis now);

  JobTable& table_;
  RunLedger& ledger_;
  TaskTracker& tasks_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_JOB_EDITOR_H_
