#include "sim/simulate/task_timer.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "sim/simulate/snapshot/chronos_seeder.h"

namespace quorate::whatif {
namespace {

constexpr io::Duration kSlowGuess = std::chrono::minutes(15);

template <typename Value>
const Value& ValueOrEmpty(const std::map<std::string, Value>& map,
                          const std::string& key) {
  static const auto& empty = *new Value();
  const auto found = map.find(key);
  return found == map.end() ? empty : found->second;
}

// A guess must not make Marathon's own checks kill every new instance.
io::Duration WithinGrace(const marathon::RunSpec* spec, io::Duration time) {
  if (!spec || !spec->app()) return time;
  for (const auto& check : spec->app()->health_checks) {
    if (check.RunsOnExecutor() || check.max_consecutive_failures == 0) continue;
    time = std::min<io::Duration>(
        time, std::chrono::seconds(check.grace_period_seconds));
  }
  return time;
}

}  // namespace

StandInAgent::Schedule TaskTimer::OfInstance(const std::string& app,
                                             const marathon::RunSpec* spec) {
  const bool slow =
      times_.worst_case && spec &&
      (events_pending_ || marathon::FailurePolicyOf(*spec).deploy_deadline);
  const auto choose = [&](std::optional<io::Duration> known, io::Duration usual,
                          io::Duration longest, const char* what) {
    if (known || !slow) return known.value_or(std::min(usual, longest));
    guesses_.insert(absl::StrCat("how long ", app, " takes ", what));
    return longest;
  };
  const Timings& measured = ValueOrEmpty(snapshot_.timings, app);
  StandInAgent::Schedule schedule{
      .app = app,
      .start =
          choose(Known(times_.start, measured.start), TaskTimes::kDefaultStart,
                 snapshot_.marathon.engine.task_launch_timeout * 9 / 10,
                 "to start (--start-time)")};
  if (!spec || marathon::HasHealthChecks(*spec)) {
    schedule.health =
        choose(Known(times_.health, measured.health), TaskTimes::kDefaultHealth,
               WithinGrace(spec, kSlowGuess), "to be healthy (--health-time)");
  }
  if (spec && spec->app() && !spec->app()->readiness_checks.empty()) {
    schedule.readiness = choose(Known(times_.health, measured.readiness),
                                TaskTimes::kDefaultHealth, kSlowGuess,
                                "to be ready (--health-time)");
  }
  if (spec && marathon::RunsOnce(*spec)) {
    schedule.app.clear();
    const auto deadline = marathon::FailurePolicyOf(*spec).deploy_deadline;
    schedule.run = choose(
        times_.run,
        std::min(TaskTimes::kDefaultRun, deadline.value_or(kSlowGuess) / 4),
        deadline.value_or(kSlowGuess), "to run (--run-time)");
  }
  return schedule;
}

StandInAgent::Schedule TaskTimer::OfRun(const std::string& task_id) {
  const std::string job = JobOfTask(task_id);
  const io::Duration age = ValueOrEmpty(snapshot_.run_ages, task_id);
  std::vector<io::Duration> rests;
  for (const io::Duration time : ValueOrEmpty(snapshot_.run_times, job)) {
    if (time >= age) rests.push_back(time - age);
  }
  // A guess must not make a frequent job overlap with itself.
  io::Duration usual = TaskTimes::kDefaultRun;
  const io::Duration period = ValueOrEmpty(snapshot_.job_periods, job);
  if (period > io::Duration::zero()) usual = std::min(usual, period / 4);
  StandInAgent::Schedule schedule{.run = Known(times_.run, rests)};
  schedule.start = times_.start.value_or(std::min(
      {TaskTimes::kDefaultStart, usual / 10, schedule.run.value_or(usual)}));
  if (schedule.run) return schedule;
  if (times_.worst_case) {
    guesses_.insert(absl::StrCat("how long ", job, " runs (--run-time)"));
    endless_.insert(job);
  } else {
    schedule.run = std::max(usual, age);
  }
  return schedule;
}

std::optional<io::Duration> TaskTimer::Known(
    std::optional<io::Duration> given,
    const std::vector<io::Duration>& measured) {
  if (given || measured.empty()) return given;
  if (times_.worst_case) return std::ranges::max(measured);
  return measured[random_.Below(measured.size())];
}

}  // namespace quorate::whatif
