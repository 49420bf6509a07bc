#ifndef QUORATE_CORE_CHRONOS_ENGINE_RUN_LEDGER_H_
#define QUORATE_CORE_CHRONOS_ENGINE_RUN_LEDGER_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/chronos/engine/job_table.h"
#include "core/chronos/engine/outbox.h"
#include "core/chronos/engine/parent_set.h"
#include "core/chronos/job/options.h"

namespace quorate::chronos {

// Opens a run for each due time, set of parent runs and manual start, and
// closes runs: it updates the job's counters, notifies, and releases
// dependents.
//
// Invariant: the cursor passes a due time in the same transaction that creates
// the run for it, and a run leaves `open_runs` only with a final state.
class RunLedger {
 public:
  // The limit on the open runs of each job.
  static constexpr size_t kMaxOpenRuns = 1000;
  static constexpr int kMaxDurations = 100;

  // All arguments outlive the ledger.
  RunLedger(JobTable& table, const RunPolicy& policy, Outbox& outbox,
            Counters& counters)
      : table_(table), policy_(policy), outbox_(outbox), counters_(counters) {}

  // When Chronos last subscribed to the master; absent while it is not
  // subscribed. A task from before that may have ended unreported, so for a
  // while a new run waits behind it instead of being skipped as an overlap.
  void set_subscribed_at(std::optional<Millis> time) { subscribed_at_ = time; }

  // Queues the latest due time up to `now`, and records earlier ones that have
  // not been launched as missed.
  void OpenDueRuns(Job& job, Millis now);
  // Also starts a disabled job, and uses no repetition.
  void OpenManualRun(Job& job, std::string arguments, Millis now);
  void OpenRequestedRun(Job& job, std::string arguments, std::string request_id,
                        Millis now);

  // Gives an open run its final state. Invalidates `run`.
  void Close(Job& job, Run& run, Run::State outcome, absl::string_view reason,
             Millis now);
  // Closes the runs that wait for an offer or a retry and are not manual.
  void CancelWaitingRuns(Job& job, absl::string_view reason, Millis now);
  // Closes the waiting runs of all jobs after a restore. The original may have
  // made them after its backup.
  void SkipRunsOfBackup(Millis now);
  // Records a missed run for a dependent whose set of parent runs can no longer
  // be completed, because its parents have changed.
  void RecordDiscardedSet(Job& job, Millis now);
  // Has the effects of a successful manual run, without a task.
  void MarkSucceeded(Job& job, Millis now);

 private:
  Run& NewRun(Job& job, Run::Trigger trigger, Millis due);
  // Leaves a new run queued, or records it as missed if it may not start.
  void Admit(Job& job, Run& run, Millis now);
  bool IsKnownToRun(const Job& job, Millis now) const;
  // Close without an effect on the dependents.
  void Record(Job& job, Run& run, Run::State outcome, absl::string_view reason,
              Millis now);
  void CountSuccess(Job& job, const Run& run, Millis now);
  void CountError(Job& job, const Run& run, Millis now);
  void Disable(Job& job, absl::string_view reason);
  void ReleaseDependents(ParentOutcome outcome, Millis now);
  void ReportToChild(Job& child, const ParentOutcome& outcome, Millis now,
                     std::deque<ParentOutcome>& pending);

  JobTable& table_;
  const RunPolicy& policy_;
  Outbox& outbox_;
  Counters& counters_;
  std::optional<Millis> subscribed_at_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_RUN_LEDGER_H_
