#include "core/chronos/engine/job.h"

#include <algorithm>
#include <utility>

#include "core/chronos/job/job_reader.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::chronos {

absl::Status Job::Compile() {
  ASSIGN_OR_RETURN(schedule, ScheduleOf(definition));
  ASSIGN_OR_RETURN(constraints, Constraints::Compile(definition));
  epsilon.reset();
  if (definition.epsilon().empty()) return absl::OkStatus();
  const absl::StatusOr<Millis> length = ParseEpsilon(definition.epsilon());
  if (length.ok()) epsilon = *length;
  return length.status();
}

ScheduleCursor Job::cursor() const {
  ScheduleCursor cursor{.advanced = state.advanced()};
  if (state.has_next_ms()) cursor.next = state.next_ms();
  if (state.has_remaining()) cursor.remaining = state.remaining();
  return cursor;
}

void Job::set_cursor(const ScheduleCursor& cursor) {
  state.clear_next_ms();
  state.clear_remaining();
  if (cursor.next) state.set_next_ms(*cursor.next);
  if (cursor.remaining) state.set_remaining(*cursor.remaining);
  state.set_advanced(cursor.advanced);
}

std::optional<Millis> Job::NextDue() const {
  if (!schedule || definition.disabled()) return std::nullopt;
  return cursor().due();
}

std::optional<Millis> Job::NextWake() const {
  std::optional<Millis> wake = NextDue();
  // Each wake costs a commit, so such a job waits for the next whole second.
  if (wake && schedule->RepeatsWithinASecond()) {
    wake = (*wake + kSecond - 1) / kSecond * kSecond;
  }
  for (const auto& [number, run] : open_runs) {
    if (run.wake_ms() == 0) continue;
    wake = std::min(wake.value_or(run.wake_ms()), run.wake_ms());
  }
  return wake;
}

bool Job::HasPassedTimeAfter(Millis time) const {
  const std::optional<Millis> due = cursor().due();
  return schedule && due && *due > time &&
         schedule->After(time).value_or(*due) < *due;
}

int Job::CountRuns(Run::State in_state) const {
  int count = 0;
  for (const auto& [number, run] : open_runs) count += run.state() == in_state;
  return count;
}

const Run* Job::NextToLaunch() const {
  if (!definition.concurrent() && (orphan || CountRuns(Run::RUNNING) > 0))
    return nullptr;
  for (const auto& [number, run] : open_runs) {
    if (run.state() == Run::QUEUED) return &run;
  }
  return nullptr;
}

bool Job::IsBlockedBy(const Run& run) const {
  return !definition.concurrent() && run.state() == Run::RUNNING &&
         IsOnSilentHost(LastAttempt(run));
}

const Attempt* Job::Blocker() const {
  for (const auto& [number, run] : open_runs) {
    if (IsBlockedBy(run)) return &LastAttempt(run);
  }
  return !definition.concurrent() && orphan && IsOnSilentHost(*orphan)
             ? &*orphan
             : nullptr;
}

bool IsOnSilentHost(const Attempt& attempt) {
  return attempt.state() == "TASK_UNREACHABLE" ||
         attempt.state() == "TASK_UNKNOWN";
}

std::string RemedyForSilentHost(const Attempt& attempt) {
  return "start that host; if it is off for good, run " +
         problems::Advice(problems::Remedy::kGiveUpAgent, attempt.agent_id());
}

}  // namespace quorate::chronos
