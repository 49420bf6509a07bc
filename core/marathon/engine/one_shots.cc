#include "core/marathon/engine/one_shots.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/marathon/planner/rollout.h"
#include "core/marathon/spec/id.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/problem.h"

namespace quorate::marathon {
namespace {

// The dependencies of `spec` and of the groups above it, after `change`.
std::vector<std::string> PrerequisitesOf(const Catalog& catalog,
                                         const Change& change,
                                         const RunSpec& spec) {
  std::vector<std::string> ids = spec.dependencies;
  for (absl::string_view id = spec.id; id != kRootId;) {
    id = ParentId(id);
    const auto changed = change.groups.find(std::string(id));
    const GroupSpec* group =
        changed != change.groups.end() && changed->second.after
            ? &*changed->second.after
            : catalog.FindGroup(id);
    if (group == nullptr) continue;
    ids.insert(ids.end(), group->dependencies.begin(),
               group->dependencies.end());
  }
  return ids;
}

bool IsDueToRun(const Workload& workload, const RunSpecPtr& spec) {
  return spec && RunsOnce(*spec) && spec->instances > 0 &&
         spec->last_config_change_at > workload.completed_config;
}

// A one-shot app within `id` that has not completed, and that `change` neither
// runs nor removes. Null if there is none.
const Workload* FindUnfinishedStep(const State& state, const Change& change,
                                   const std::string& id) {
  for (auto it = state.workloads.lower_bound(id);
       it != state.workloads.end() && it->first.starts_with(id); ++it) {
    const RunSpecPtr spec = state.catalog.FindSpec(it->first);
    if (IsDueToRun(it->second, spec) && IsWithin(spec->id, id) &&
        !change.specs.contains(spec->id))
      return &it->second;
  }
  return nullptr;
}

}  // namespace

bool IsUnfinishedOneShot(const Workload& workload) {
  return workload.active && RunsOnce(*workload.active) && workload.Wanted() > 0;
}

bool IsAwaitedRun(const Workload& workload, const Instance& instance) {
  return IsUnfinishedOneShot(workload) && !workload.suspended &&
         workload.instances.IsCurrent(instance);
}

bool NeedsRun(const Workload& workload) {
  return IsUnfinishedOneShot(workload) && workload.instances.all().empty() &&
         (workload.deploying || workload.deployment_id.empty());
}

std::vector<Instance*> ChooseUnwantedRuns(const Workload& workload) {
  std::vector<Instance*> runs =
      ChooseKills(workload.instances, /*spec=*/nullptr, Mode::kReplace);
  std::erase_if(
      runs, [&](const Instance* run) { return IsAwaitedRun(workload, *run); });
  return runs;
}

std::string OneShotReason(const Workload& workload) {
  if (!IsUnfinishedOneShot(workload)) return "";
  if (workload.suspended) {
    return absl::StrCat(
        "this one-shot app has not succeeded, and 'mesos restart ", workload.id,
        "' runs it again");
  }
  for (const auto& [id, run] : workload.instances.all()) {
    if (run.availability() == Availability::kAvailable)
      return absl::StrCat("waiting for its run on ", run.agent->hostname,
                          " to end");
  }
  return "";
}

bool HasUnfinishedStep(const State& state, const DeploymentPlan& plan) {
  return plan.rollback_of.empty() &&
         std::ranges::any_of(plan.change->specs, [&](const auto& entry) {
           return IsDueToRun(*state.FindWorkload(entry.first),
                             entry.second.after);
         });
}

TaskFailure UnsuccessfulRunOf(const State& state, const DeploymentPlan& plan) {
  TaskFailure awaited;
  for (const auto& [id, change] : plan.change->specs) {
    const Workload& workload = *state.FindWorkload(id);
    if (!workload.deploying || !IsUnfinishedOneShot(workload)) continue;
    if (workload.suspended && workload.last_failure)
      return *workload.last_failure;
    for (const auto& [run_id, run] : workload.instances.all())
      awaited = {.task_id = run.tasks.front().id, .agent_id = run.agent->id};
  }
  return awaited;
}

absl::Status CheckStepsHaveRun(const State& state, const Change& change) {
  std::set<std::string> checked;
  for (const auto& [id, entry] : change.specs) {
    if (!entry.after || entry.after->instances == 0) continue;
    // A forced change of the number of instances also activates the definition.
    const Workload* workload = state.FindWorkload(id);
    if (workload != nullptr && workload->active &&
        !SpecChange{workload->active, entry.after}.Restarts())
      continue;
    for (const std::string& needed :
         PrerequisitesOf(state.catalog, change, *entry.after)) {
      if (!checked.insert(needed).second) continue;
      const Workload* step = FindUnfinishedStep(state, change, needed);
      if (step == nullptr) continue;
      return InvalidField(
          "/dependencies",
          absl::StrCat(id, " depends on the one-shot app ", step->id,
                       ", which has not succeeded; ",
                       step->suspended
                           ? "correct it, or run it with 'mesos restart'"
                           : "wait for it, or roll its deployment back"));
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::marathon
