#include "core/chronos/engine/job_editor.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/chronos/engine/parent_set.h"
#include "core/chronos/job/job_reader.h"
#include "core/chronos/job/json_field.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

void CopySchedule(const JobDefinition& from, JobDefinition& to) {
  to.set_schedule(from.schedule());
  to.set_cron(from.cron());
  to.set_posted_ms(from.posted_ms());
}

void SetCounters(const PostedCounters& counters, JobState& state) {
  state.set_success_count(counters.successes);
  state.set_error_count(counters.errors);
  state.set_errors_since_last_success(counters.errors_since_last_success);
  state.set_last_success_ms(counters.last_success);
  state.set_last_error_ms(counters.last_error);
}

}  // namespace

absl::Status JobEditor::CheckParents(const JobDefinition& definition) const {
  if (definition.parents().empty()) return absl::OkStatus();
  std::set<std::string> descendants = {definition.name()};
  std::vector<std::string> unvisited = {definition.name()};
  while (!unvisited.empty()) {
    const std::set<std::string>& children = table_.ChildrenOf(unvisited.back());
    unvisited.pop_back();
    for (const std::string& child : children) {
      if (descendants.insert(child).second) unvisited.push_back(child);
    }
  }
  for (const std::string& parent : definition.parents()) {
    if (descendants.contains(parent)) {
      return FieldError("parents",
                        absl::StrCat("depending on '", parent, "' would make '",
                                     definition.name(), "' part of a cycle"));
    }
    if (table_.Find(parent) == nullptr) {
      return FieldError(
          "parents",
          absl::StrCat("job '", parent, "' does not exist; create it first"));
    }
  }
  return absl::OkStatus();
}

absl::Status JobEditor::Put(JobDefinition definition, Millis now,
                            const PostedCounters& counters) {
  const Job* const old = table_.Find(definition.name());
  if (old == nullptr && table_.jobs().size() >= kMaxJobs) {
    return absl::InvalidArgumentError(absl::StrCat(
        "there are already ", kMaxJobs, " jobs; delete unused ones first"));
  }
  RETURN_IF_ERROR(CheckParents(definition));
  ASSIGN_OR_RETURN(const std::optional<Schedule> posted,
                   ScheduleOf(definition));

  const bool was_scheduled = old != nullptr && old->schedule.has_value();
  const bool was_disabled = old != nullptr && old->definition.disabled();
  // The epsilon of a job that has never been due counts from its enabling.
  const bool begins_anew =
      was_disabled && !old->cursor().advanced && !definition.epsilon().empty();
  const bool continues = was_scheduled && posted.has_value() && !begins_anew &&
                         old->schedule->IsContinuedBy(*posted, old->cursor());
  if (continues) CopySchedule(old->definition, definition);
  // A job that was created disabled is still new when it is enabled.
  const bool is_new =
      old == nullptr || (was_disabled && old->state.last_run_number() == 0);
  std::optional<Millis> first = definition.posted_ms();
  if (!is_new && !continues && posted.has_value()) {
    first = posted->FirstTimeAsReplacement(now);
    definition.set_posted_ms(first.value_or(now));
  }
  Job& job = table_.Define(std::move(definition));
  job.state.clear_failed_since_posted();
  if (old == nullptr) SetCounters(counters, job.state);
  if (KeepCurrentParents(job.definition, *job.state.mutable_parents())) {
    ledger_.RecordDiscardedSet(job, now);
  }

  ScheduleCursor cursor;
  if (job.schedule) cursor = continues ? job.cursor() : job.schedule->Begin();
  if (!first) cursor.next.reset();
  if (was_disabled && !job.definition.disabled()) {
    if (job.schedule && !begins_anew) job.schedule->Resume(now, cursor);
    job.state.clear_automatic_errors_since_last_success();
  }
  job.set_cursor(cursor);

  if (job.definition.disabled() && !was_disabled) {
    ledger_.CancelWaitingRuns(job, "the job was disabled", now);
  } else if (was_scheduled != job.schedule.has_value()) {
    ledger_.CancelWaitingRuns(
        job, "the job changed between scheduled and dependent", now);
  }
  return absl::OkStatus();
}

void JobEditor::ResumeAfterWrongClock(Millis now) {
  constexpr Millis kLargestJump = 3 * kHour;
  for (const auto& [name, each] : table_.jobs()) {
    if (each.state.has_remaining() ||
        !each.HasPassedTimeAfter(now + kLargestJump))
      continue;
    LOG(WARNING) << "job " << name << " was next due at "
                 << FormatTime(each.state.next_ms())
                 << " because a clock was ahead; it resumes now";
    // A schedule without a start begins at the time of its posting.
    JobDefinition definition = each.definition;
    definition.set_posted_ms(std::min(definition.posted_ms(), now));
    Job& job = table_.Define(std::move(definition));
    ScheduleCursor cursor = job.cursor();
    if (job.schedule) cursor.next = job.schedule->After(now);
    job.set_cursor(cursor);
    table_.SaveState(job);
  }
}

void JobEditor::Delete(Job& job, Millis now) {
  tasks_.Abandon(job);
  // A copy, because Bequeath removes each child from the table's set.
  for (const std::string& child : std::set(table_.ChildrenOf(job.name()))) {
    Bequeath(job, *table_.Find(child), now);
  }
  table_.Erase(job);
}

void JobEditor::Bequeath(const Job& job, Job& child, Millis now) {
  const bool loses_run =
      child.definition.parents_size() == 1 && !job.open_runs.empty();
  JobDefinition definition = child.definition;
  auto& parents = *definition.mutable_parents();
  parents.erase(std::find(parents.begin(), parents.end(), job.name()));
  if (!job.definition.parents().empty()) {
    parents.MergeFrom(job.definition.parents());
    std::sort(parents.begin(), parents.end());
    parents.erase(std::unique(parents.begin(), parents.end()), parents.end());
  }
  if (parents.empty()) {
    CopySchedule(job.definition, definition);
    definition.set_time_zone(job.definition.time_zone());
    // Deleting a disabled parent must not start the jobs that it held back.
    if (job.definition.disabled()) definition.set_disabled(true);
    child.set_cursor(job.cursor());
  }
  table_.Define(std::move(definition));
  if (KeepCurrentParents(child.definition, *child.state.mutable_parents()) ||
      loses_run) {
    ledger_.RecordDiscardedSet(child, now);
  }
}

}  // namespace quorate::chronos
