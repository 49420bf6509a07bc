#include "sim/simulate/ledger.h"

#include <algorithm>

#include "core/definitions/spec/modes.h"
#include "core/marathon/planning/tasks/ids.h"

namespace quorate::whatif {

Ledger::Ledger(const Snapshot& snapshot, const TaskTimes& times, uint64_t seed,
               std::function<io::Instant()> now, FindSpec find_spec)
    : snapshot_(snapshot),
      timer_(snapshot, times, seed),
      now_(std::move(now)),
      find_spec_(std::move(find_spec)) {}

void Ledger::Reset() {
  for (auto& [app, timeline] : timelines_) {
    timeline = {{now_(), timeline.back().healthy, timeline.back().wanted}};
  }
  foreign_losses_.clear();
  unproven_starts_.clear();
}

void Ledger::OnCatalog(const marathon::Catalog& catalog) {
  if (std::exchange(catalog_version_, catalog.version()) == catalog.version()) {
    return;
  }
  for (const auto& [id, spec] : catalog.specs()) {
    timelines_.try_emplace(id, Timeline(1));
  }
  on_every_agent_.clear();
  for (const auto& [id, timeline] : timelines_) {
    const marathon::RunSpecPtr spec = catalog.FindSpec(id);
    if (spec && marathon::RunsOnEveryAgent(*spec)) {
      on_every_agent_.push_back(id);
      continue;
    }
    const int wanted =
        spec && marathon::IsReplicated(*spec) ? spec->instances : 0;
    if (timeline.back().wanted != wanted) Edit(id).wanted = wanted;
  }
}

void Ledger::OnState(const marathon::State& state) {
  OnCatalog(state.catalog);
  for (const std::string& id : on_every_agent_) {
    const marathon::Workload& workload = *state.FindWorkload(id);
    // The selection is absent for a moment after each list of the agents.
    if (!workload.agents && workload.active && workload.active->instances > 0)
      continue;
    const int wanted = workload.Wanted();
    if (timelines_.at(id).back().wanted != wanted) Edit(id).wanted = wanted;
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
  const std::string& id = task.task_info().task_id().value();
  const std::string& framework = task.framework_id().value();
  if (framework == kChronosId) return timer_.OfRun(id);
  const auto parts = marathon::ParseTaskId(id);
  if (framework != kMarathonId || !parts) return {};
  const marathon::RunSpecPtr spec = find_spec_(parts->spec_id);
  StandInAgent::Schedule schedule =
      timer_.OfInstance(parts->spec_id, spec.get());
  if (task.launch().group_index() != 0) schedule.app.clear();
  if (!spec) return schedule;
  last_start_ = std::max(
      last_start_,
      now_() + schedule.start +
          std::max(schedule.readiness, schedule.run.value_or(io::Duration())));
  const auto unproven = snapshot_.unproven_apps.find(spec->id);
  if (unproven != snapshot_.unproven_apps.end() &&
      !marathon::ConfigDiffers(*spec, *unproven->second)) {
    unproven_starts_.insert(spec->id);
  }
  return schedule;
}

}  // namespace quorate::whatif
