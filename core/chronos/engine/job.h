#ifndef QUORATE_CORE_CHRONOS_ENGINE_JOB_H_
#define QUORATE_CORE_CHRONOS_ENGINE_JOB_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/chronos/engine/state.pb.h"
#include "core/chronos/job/constraints.h"
#include "core/chronos/job/job.pb.h"
#include "core/protocol/schedules/schedule.h"

namespace quorate::chronos {

// All that the leader holds in memory about one job.
struct Job {
  JobDefinition definition;
  JobState state;
  // Both by run number. A run moves to `history` when it reaches a final state.
  std::map<uint64_t, Run> open_runs;
  std::map<uint64_t, Run> history;

  // Derived from the definition by Compile.
  std::optional<Schedule> schedule;  // Absent for a dependent job.
  std::optional<Millis> epsilon;
  Constraints constraints;
  size_t bytes = 0;  // SizeOf the definition, as JobTable has counted it.

  absl::Status Compile();

  // The role of the job's next run; JobTable::agenda sets it. Empty for any
  // role.
  std::string role;
  // Why the job's next run has waited for long. May be empty, and is not
  // stored.
  std::string wait_reason;
  // Says where the job's named volumes are. Not stored.
  std::string volume_note;

  // A task that was given up or deleted under this name, and has not ended.
  // JobTable sets it.
  std::optional<Attempt> orphan;

  const std::string& name() const { return definition.name(); }
  ScheduleCursor cursor() const;
  void set_cursor(const ScheduleCursor& cursor);

  // Absent for a dependent job, a disabled job and a schedule that has ended.
  std::optional<Millis> NextDue() const;
  // The earliest time at which the passage of time changes the job.
  std::optional<Millis> NextWake() const;
  // True if the last run failed, unless a user has disabled the job since.
  bool IsFailing() const {
    return state.errors_since_last_success() > 0 &&
           (!definition.disabled() || state.failed_since_posted());
  }
  // Whether the schedule goes on, and has consumed a time later than `time`.
  bool HasPassedTimeAfter(Millis time) const;
  int CountRuns(Run::State in_state) const;
  // The oldest queued run, unless it has to wait for a task that may still run;
  // or null.
  const Run* NextToLaunch() const;
  // True if `run` is on a silent host, and holds back the job's later runs.
  bool IsBlockedBy(const Run& run) const;
  // The task on a silent host that holds back the job's runs, or null.
  const Attempt* Blocker() const;
};

// An estimate of the memory that a definition takes.
inline size_t SizeOf(const JobDefinition& job, const Constraints& compiled) {
  // A copy has no spare capacity, which depends on how the original was built.
  return JobDefinition(job).SpaceUsedLong() + compiled.CompiledBytes();
}

inline bool IsFinal(Run::State state) { return state >= Run::SUCCEEDED; }

// True if the master cannot reach the task's agent, or has forgotten it. The
// task may still be running.
bool IsOnSilentHost(const Attempt& attempt);

// What ends the wait for such a task.
std::string RemedyForSilentHost(const Attempt& attempt);

// The run has at least one attempt.
inline const Attempt& LastAttempt(const Run& run) {
  return *run.attempts().rbegin();
}
inline Attempt& LastAttempt(Run& run) {
  return *run.mutable_attempts()->rbegin();
}

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_JOB_H_
