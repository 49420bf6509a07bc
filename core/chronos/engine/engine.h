// The state machine of Chronos. It has no clock, no network and no store: the
// caller passes the time, commits the changes, and then carries out the outbox.
//
//   engine.AdvanceTo(now);
//   engine.editor().Put(definition, now);
//   store.Commit(engine.table().TakeChanges(),
//                [outbox = engine.TakeOutbox()] { ... });

#ifndef QUORATE_CORE_CHRONOS_ENGINE_ENGINE_H_
#define QUORATE_CORE_CHRONOS_ENGINE_ENGINE_H_

#include <utility>

#include "absl/status/status.h"
#include "core/chronos/engine/job_editor.h"
#include "core/chronos/engine/job_table.h"
#include "core/chronos/engine/outbox.h"
#include "core/chronos/engine/run_ledger.h"
#include "core/chronos/engine/task_tracker.h"
#include "core/chronos/job/options.h"

namespace quorate::chronos {

class Engine {
 public:
  // `counters` outlives the engine.
  Engine(const RunPolicy& policy, Counters& counters)
      : policy_(policy),
        ledger_(table_, policy_, outbox_, counters),
        tasks_(table_, ledger_, policy_, outbox_, counters),
        editor_(table_, ledger_, tasks_) {}

  // The errors are those of JobTable::Load.
  absl::Status Recover(const store::State& state) {
    absl::Status loaded = table_.Load(state);
    if (loaded.ok()) tasks_.Recover();
    return loaded;
  }

  // Handles all due times and timeouts up to `now`. It precedes every other
  // input, so that no run is launched after its deadline and no edit of a job
  // discards a due time.
  void AdvanceTo(Millis now) {
    if (now < std::exchange(previous_, now)) tasks_.OnClockMovedBack(now);
    for (Job* job : table_.agenda().Due(now)) {
      tasks_.OnTime(*job, now);
      ledger_.OpenDueRuns(*job, now);
      // A run that has just been opened may already be past its epsilon.
      tasks_.OnTime(*job, now);
    }
    if (table_.TakeRestoredMark()) ledger_.SkipRunsOfBackup(now);
  }

  JobTable& table() { return table_; }
  const JobTable& table() const { return table_; }
  RunLedger& ledger() { return ledger_; }
  TaskTracker& tasks() { return tasks_; }
  JobEditor& editor() { return editor_; }

  void Record(history::Event event) {
    outbox_.events.push_back(std::move(event));
  }
  Outbox TakeOutbox() { return std::exchange(outbox_, {}); }

 private:
  const RunPolicy policy_;
  // The clock of the previous leader may have been ahead by any amount.
  Millis previous_ = kEndOfTime;
  JobTable table_;
  Outbox outbox_;
  RunLedger ledger_;
  TaskTracker tasks_;
  JobEditor editor_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_ENGINE_H_
