#include "core/chronos/engine/run_ledger.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"

namespace quorate::chronos {
namespace {

constexpr size_t kMaxReasonBytes = 1000;
// Enough for agents to register with a new master and to resend their updates.
constexpr Millis kReportingDelay = kMinute;

// Closing a run changes `open_runs`, so callers select the runs first.
template <typename Predicate>
std::vector<Run*> SelectOpenRuns(Job& job, Predicate predicate) {
  std::vector<Run*> selected;
  for (auto& [number, run] : job.open_runs) {
    if (predicate(run)) selected.push_back(&run);
  }
  return selected;
}

bool WasLaunchedFor(const Job& job, Millis due) {
  const auto matches = [due](const auto& each) {
    const Run& run = each.second;
    return run.due_ms() == due && run.trigger() == Run::SCHEDULE &&
           !run.attempts().empty();
  };
  return std::ranges::any_of(job.history, matches) ||
         std::ranges::any_of(job.open_runs, matches);
}

std::string Describe(const Run& run) {
  if (run.range_count() == 0) {
    return absl::StrCat("the run due at ", FormatTime(run.due_ms()));
  }
  return absl::StrCat(run.range_count(), " runs due from ",
                      FormatTime(run.due_ms()), " to ",
                      FormatTime(run.range_last_ms()));
}

}  // namespace

Run& RunLedger::NewRun(Job& job, Run::Trigger trigger, Millis due) {
  const uint64_t number = job.state.last_run_number() + 1;
  job.state.set_last_run_number(number);
  Run& run = job.open_runs[number];
  run.set_number(number);
  run.set_trigger(trigger);
  run.set_manual_origin(trigger == Run::MANUAL);
  run.set_due_ms(due);
  table_.SaveState(job);
  table_.SaveRun(job, run);
  return run;
}

void RunLedger::OpenDueRuns(Job& job, Millis now) {
  if (job.NextDue().value_or(now + 1) > now) return;
  ScheduleCursor cursor = job.cursor();
  const DueTimes due = job.schedule->TakeDue(now, cursor);
  job.set_cursor(cursor);
  // An endless schedule that was moved back meets its earlier runs again.
  if (!cursor.remaining && WasLaunchedFor(job, due.last))
    return table_.SaveState(job);
  // The dependents are not notified of the runs missed here: the newest run
  // reports to them, and a second report would shift their sets.
  const auto unstarted = [](const Run& run) {
    return run.trigger() == Run::SCHEDULE && run.state() == Run::QUEUED &&
           run.failures() == 0 && run.preemptions() == 0;
  };
  for (Run* run : SelectOpenRuns(job, unstarted)) {
    Record(job, *run, Run::MISSED,
           "it had not been launched when the next run was due", now);
  }
  if (due.count > 1 && !Mutated(Bug::kChronosSkipsSilently)) {
    Run& earlier = NewRun(job, Run::SCHEDULE, due.first);
    if (due.count > 2) {
      earlier.set_range_count(due.count - 1);
      earlier.set_range_last_ms(due.before_last);
    }
    Record(job, earlier, Run::MISSED,
           "Chronos had no leader, or its clock jumped forward, until a later "
           "run was due",
           now);
  }
  Run& run = NewRun(job, Run::SCHEDULE, due.last);
  if (job.epsilon) {
    run.set_deadline_ms(due.last + *job.epsilon);
    run.set_wake_ms(run.deadline_ms());
  }
  Admit(job, run, now);
}

void RunLedger::OpenManualRun(Job& job, std::string arguments, Millis now) {
  OpenRequestedRun(job, std::move(arguments), "", now);
}

void RunLedger::OpenRequestedRun(Job& job, std::string arguments,
                                 std::string request_id, Millis now) {
  Run& run = NewRun(job, Run::MANUAL, now);
  run.set_request_id(std::move(request_id));
  run.set_arguments(std::move(arguments));
  Admit(job, run, now);
}

bool RunLedger::IsKnownToRun(const Job& job, Millis now) const {
  if (!subscribed_at_) return false;
  for (const auto& [number, run] : job.open_runs) {
    if (run.state() == Run::RUNNING &&
        (LastAttempt(run).launched_ms() >= *subscribed_at_ ||
         now - *subscribed_at_ >= kReportingDelay)) {
      return true;
    }
  }
  return false;
}

void RunLedger::Admit(Job& job, Run& run, Millis now) {
  if (!job.definition.concurrent() && IsKnownToRun(job, now)) {
    std::string reason =
        "an earlier run was still running and the job is not concurrent";
    if (const Attempt* blocker = job.Blocker()) {
      absl::StrAppend(&reason, "; that run is on the silent host ",
                      blocker->hostname(), ", so ",
                      RemedyForSilentHost(*blocker));
    }
    Record(job, run, Run::MISSED, reason, now);
  } else if (job.open_runs.size() > kMaxOpenRuns) {
    Record(job, run, Run::MISSED,
           absl::StrCat("the job had ", kMaxOpenRuns, " unfinished runs"), now);
  }
}

void RunLedger::Close(Job& job, Run& run, Run::State outcome,
                      absl::string_view reason, Millis now) {
  const bool is_error = outcome == Run::FAILED || outcome == Run::LOST;
  ParentOutcome report{.parent = job.name(),
                       .succeeded = outcome == Run::SUCCEEDED ||
                                    (is_error && job.definition.soft_error()),
                       .manual = run.manual_origin()};
  const bool was_disabled = job.definition.disabled();
  Record(job, run, outcome, reason, now);
  ReleaseDependents(std::move(report), now);
  if (job.definition.disabled() && !was_disabled) {
    CancelWaitingRuns(job, "the job was disabled", now);
  }
}

void RunLedger::CancelWaitingRuns(Job& job, absl::string_view reason,
                                  Millis now) {
  const auto waiting = [](const Run& run) {
    return run.state() != Run::RUNNING && run.trigger() != Run::MANUAL;
  };
  // Selects again each time, because closing one run can close the others.
  for (std::vector<Run*> runs;
       !(runs = SelectOpenRuns(job, waiting)).empty();) {
    Run& run = *runs.front();
    Close(job, run, run.failures() > 0 ? Run::FAILED : Run::MISSED, reason,
          now);
  }
}

void RunLedger::SkipRunsOfBackup(Millis now) {
  const auto waiting = [](const Run& run) {
    return run.state() != Run::RUNNING;
  };
  for (const auto& [name, each] : table_.jobs()) {
    Job& job = *table_.Find(name);
    for (std::vector<Run*> runs;
         !(runs = SelectOpenRuns(job, waiting)).empty();) {
      Run& run = *runs.front();
      // Record leaves the dependents alone, whose runs are in the same doubt.
      Record(job, run, run.failures() > 0 ? Run::FAILED : Run::MISSED,
             "it may have run between the backup and the restore of Chronos; "
             "if not, start it by hand",
             now);
    }
  }
}

void RunLedger::RecordDiscardedSet(Job& job, Millis now) {
  if (job.definition.disabled()) return;
  Close(job, NewRun(job, Run::PARENTS, now), Run::MISSED,
        "a parent was deleted or removed before its run had ended", now);
}

void RunLedger::MarkSucceeded(Job& job, Millis now) {
  Close(job, NewRun(job, Run::MANUAL, now), Run::SUCCEEDED,
        "marked as successful through the API", now);
}

void RunLedger::Record(Job& job, Run& run, Run::State outcome,
                       absl::string_view reason, Millis now) {
  run.set_state(outcome);
  run.set_reason(std::string(reason.substr(0, kMaxReasonBytes)));
  run.set_ended_ms(now);
  run.clear_wake_ms();
  if (outcome != Run::SUCCEEDED && outcome != Run::KILLED) {
    const std::string event = absl::AsciiStrToLower(Run::State_Name(outcome));
    const std::string message =
        absl::StrCat(event, ": ", Describe(run), ": ", run.reason());
    LOG(WARNING) << "job " << job.name() << " " << message;
    outbox_.notifications.push_back({job.name(), event, message});
  }
  if (outcome == Run::SUCCEEDED) {
    CountSuccess(job, run, now);
  } else if (outcome == Run::KILLED) {
    ++counters_.killed;
  } else if (outcome == Run::MISSED) {
    const int64_t count = std::max<int64_t>(run.range_count(), 1);
    counters_.missed += count;
    outbox_.events.push_back(
        {job.name(), history::kind::kMissed,
         count == 1 ? run.reason()
                    : absl::StrCat(count, " runs: ", run.reason())});
    job.state.set_missed_count(job.state.missed_count() + count);
  } else {
    CountError(job, run, now);
  }
  table_.SaveState(job);
  table_.Archive(job, run, policy_.history_limit);
}

void RunLedger::CountSuccess(Job& job, const Run& run, Millis now) {
  ++counters_.succeeded;
  JobState& state = job.state;
  state.set_success_count(state.success_count() + 1);
  state.clear_errors_since_last_success();
  state.clear_automatic_errors_since_last_success();
  state.set_last_success_ms(now);
  if (!run.attempts().empty()) {
    const Attempt& attempt = LastAttempt(run);
    const Millis start = std::max(attempt.started_ms(), attempt.launched_ms());
    auto& durations = *state.mutable_durations_ms();
    if (durations.size() >= kMaxDurations) durations.erase(durations.begin());
    durations.Add(std::max<Millis>(now - start, 0));
  }
  const auto scheduled = [](const Run& open) {
    return open.trigger() == Run::SCHEDULE;
  };
  if (scheduled(run) && job.schedule && !job.cursor().due() &&
      SelectOpenRuns(job, scheduled).size() == 1) {
    Disable(job, "its schedule has ended");
  }
}

void RunLedger::CountError(Job& job, const Run& run, Millis now) {
  JobState& state = job.state;
  if (run.state() == Run::LOST) {
    ++counters_.lost;
    state.set_lost_count(state.lost_count() + 1);
  } else {
    ++counters_.failed;
  }
  state.set_error_count(state.error_count() + 1);
  state.set_errors_since_last_success(state.errors_since_last_success() + 1);
  state.set_last_error_ms(now);
  state.set_failed_since_posted(true);
  if (run.manual_origin()) return;
  const int64_t errors = state.automatic_errors_since_last_success() + 1;
  state.set_automatic_errors_since_last_success(errors);
  if (policy_.disable_after_failures > 0 &&
      errors >= policy_.disable_after_failures) {
    Disable(job, absl::StrCat("it failed ", errors, " times in a row"));
  }
}

void RunLedger::Disable(Job& job, absl::string_view reason) {
  if (job.definition.disabled()) return;
  JobDefinition definition = job.definition;
  definition.set_disabled(true);
  table_.Define(std::move(definition));
  LOG(INFO) << "disabled job " << job.name() << ": " << reason;
  outbox_.events.push_back(
      {job.name(), history::kind::kSuspended, std::string(reason)});
  outbox_.notifications.push_back(
      {job.name(), "disabled", absl::StrCat("disabled: ", reason)});
}

// A missed run passes down a chain of any length, hence no recursion.
void RunLedger::ReleaseDependents(ParentOutcome outcome, Millis now) {
  std::deque<ParentOutcome> pending = {std::move(outcome)};
  for (; !pending.empty(); pending.pop_front()) {
    for (const std::string& child : table_.ChildrenOf(pending.front().parent)) {
      ReportToChild(*table_.Find(child), pending.front(), now, pending);
    }
  }
}

void RunLedger::ReportToChild(Job& child, const ParentOutcome& outcome,
                              Millis now, std::deque<ParentOutcome>& pending) {
  ParentSet& set = *child.state.mutable_parents();
  const SetVerdict verdict =
      AddToSet(outcome, child.definition.parents_size(), set);
  table_.SaveState(child);
  if (verdict == SetVerdict::kWait || child.definition.disabled()) return;
  Run& run = NewRun(child, Run::PARENTS, now);
  run.set_manual_origin(outcome.manual);
  if (verdict == SetVerdict::kRun) return Admit(child, run, now);
  Record(child, run, Run::MISSED,
         absl::StrCat("a parent did not succeed: ",
                      absl::StrJoin(set.failed(), ", ")),
         now);
  pending.push_back({.parent = child.name(), .manual = outcome.manual});
}

}  // namespace quorate::chronos
