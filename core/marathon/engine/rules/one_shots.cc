#include "core/marathon/engine/rules/one_shots.h"

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/marathon/planning/rollout.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {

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
  if (workload.suspended && !workload.deployment_id.empty())
    return "this one-shot app has not succeeded, and a deployment still holds "
           "it";
  if (workload.suspended) {
    return absl::StrCat(
        "this one-shot app has not succeeded, and ",
        problems::Advice(problems::Remedy::kRerunOneShot, workload.id),
        " runs it again");
  }
  for (const auto& [id, run] : workload.instances.all()) {
    if (run.availability() == Availability::kAvailable)
      return absl::StrCat("waiting for its run on ", run.agent->name(),
                          " to end");
  }
  return "";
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

}  // namespace quorate::marathon
