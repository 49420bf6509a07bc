#include "sim/whatif/ledger.h"

#include <algorithm>

#include "core/marathon/tasks/ids.h"
#include "sim/whatif/snapshot/chronos_seeder.h"

namespace quorate::whatif {
namespace {

// A guess must not make Marathon's own checks kill every new instance.
io::Duration GuessedHealthTime(const marathon::RunSpecPtr& spec) {
  io::Duration time = TaskTimes::kDefaultHealth;
  if (!spec || !spec->app()) return time;
  for (const auto& check : spec->app()->health_checks) {
    if (check.RunsOnExecutor()) continue;
    time = std::min<io::Duration>(
        time, std::chrono::seconds(check.grace_period_seconds));
  }
  return time;
}

}  // namespace

Ledger::Ledger(const Snapshot& snapshot, const TaskTimes& times, uint64_t seed,
               std::function<io::Instant()> now, FindSpec find_spec)
    : snapshot_(snapshot),
      times_(times),
      random_(seed),
      now_(std::move(now)),
      find_spec_(std::move(find_spec)) {}

void Ledger::Reset() {
  for (auto& [app, timeline] : timelines_) {
    timeline = {{now_(), timeline.back().healthy, timeline.back().wanted}};
  }
  foreign_losses_.clear();
}

void Ledger::OnCatalog(const marathon::Catalog& catalog) {
  if (std::exchange(catalog_version_, catalog.version()) == catalog.version()) {
    return;
  }
  for (const auto& [id, spec] : catalog.specs()) {
    timelines_.try_emplace(id, Timeline(1));
  }
  for (const auto& [id, timeline] : timelines_) {
    const marathon::RunSpecPtr spec = catalog.FindSpec(id);
    const int wanted = spec ? spec->instances : 0;
    if (timeline.back().wanted != wanted) Edit(id).wanted = wanted;
  }
}

Ledger::Point& Ledger::Edit(const std::string& app) {
  Timeline& timeline = timelines_.try_emplace(app, Timeline(1)).first->second;
  last_change_ = now_();
  if (timeline.size() == 1 || timeline.back().time != last_change_) {
    timeline.push_back(timeline.back());
    timeline.back().time = last_change_;
  }
  return timeline.back();
}

void Ledger::OnServing(const std::string& app, int change) {
  Edit(app).healthy += change;
}

void Ledger::OnCutShort(const wire::AgentTask& task) {
  const std::string& framework = task.framework_id().value();
  if (framework != kMarathonId && framework != kChronosId) {
    ++foreign_losses_[framework];
  }
}

StandInAgent::Schedule Ledger::ScheduleOf(const wire::AgentTask& task) {
  const mesos::v1::TaskInfo& info = task.task_info();
  const std::string& framework = task.framework_id().value();
  StandInAgent::Schedule schedule{
      .start = times_.start.value_or(TaskTimes::kDefaultStart)};
  if (framework == kChronosId) {
    schedule.run = RunTimeOf(JobOfTask(info.task_id().value()));
    if (!times_.start) schedule.start = std::min(schedule.start, *schedule.run);
  }
  const auto parts = marathon::ParseTaskId(info.task_id().value());
  if (framework != kMarathonId || !parts) return schedule;
  if (task.launch().group_index() == 0) schedule.app = parts->spec_id;
  static const auto& unmeasured = *new Timings;
  const auto found = snapshot_.timings.find(parts->spec_id);
  const Timings& measured =
      found == snapshot_.timings.end() ? unmeasured : found->second;
  schedule.start = Draw(times_.start, measured.start, TaskTimes::kDefaultStart);
  const marathon::RunSpecPtr spec = find_spec_(parts->spec_id);
  if (spec && !marathon::HasHealthChecks(*spec)) return schedule;
  schedule.health =
      Draw(times_.health, measured.health, GuessedHealthTime(spec));
  return schedule;
}

io::Duration Ledger::Draw(std::optional<io::Duration> given,
                          const std::vector<io::Duration>& measured,
                          io::Duration fallback) {
  if (given || measured.empty()) return given.value_or(fallback);
  return measured[random_.Below(measured.size())];
}

// A guess must not make a frequent job overlap with itself.
io::Duration Ledger::RunTimeOf(const std::string& job) const {
  const auto period = snapshot_.job_periods.find(job);
  if (times_.run || period == snapshot_.job_periods.end() ||
      period->second == io::Duration::zero()) {
    return times_.run.value_or(TaskTimes::kDefaultRun);
  }
  return std::min(TaskTimes::kDefaultRun, period->second / 4);
}

}  // namespace quorate::whatif
