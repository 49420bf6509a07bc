#include "core/marathon/engine/deployments/preconditions.h"

#include <algorithm>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/rules/migrations.h"
#include "core/marathon/planning/indexes.h"
#include "io/status_macros.h"

namespace quorate::marathon {

constexpr absl::string_view kLocksPayload = "quorate/marathon/locks";

std::set<std::string> LocksOf(const State& state, const Change& change) {
  std::set<std::string> locks;
  for (const auto& [id, spec] : change.specs) {
    const Workload* workload = state.FindWorkload(id);
    if (workload != nullptr && !workload->deployment_id.empty()) {
      locks.insert(workload->deployment_id);
    }
  }
  return locks;
}

absl::Status CheckUnlocked(const State& state, const Change& change) {
  const std::set<std::string> locks = LocksOf(state, change);
  if (locks.empty()) return absl::OkStatus();
  absl::Status status = absl::AbortedError(
      "App is locked by one or more deployments. Override with the option "
      "'?force=true'. View details at '/v2/deployments/<DEPLOYMENT_ID>'.");
  status.SetPayload(kLocksPayload, absl::Cord(absl::StrJoin(locks, ",")));
  return status;
}

std::vector<std::string> LockingDeployments(const absl::Status& status) {
  const std::string ids(
      status.GetPayload(kLocksPayload).value_or(absl::Cord()));
  return absl::StrSplit(ids, ',', absl::SkipEmpty());
}

absl::Status KeepsVolumes(const Change& change) {
  for (const auto& [id, spec] : change.specs) {
    if (!spec.before || !spec.after || !HasPersistentVolumes(*spec.before) ||
        VolumeLayout(*spec.before) == VolumeLayout(*spec.after)) {
      continue;
    }
    return InvalidField(
        "/",
        absl::StrCat("this change would destroy the persistent volumes of ", id,
                     "; delete the app first if that is intended"));
  }
  return absl::OkStatus();
}

absl::Status KeepsWorkingIndexes(const State& state, const Change& change) {
  for (const auto& [id, spec] : change.specs) {
    if (!spec.before || !spec.after || spec.Restarts() ||
        spec.after->instances >= spec.before->instances ||
        !IsIndexed(*spec.after) || RunsOnce(*spec.after) ||
        !StopsNeededIndex(state.FindWorkload(id)->instances, *spec.after)) {
      continue;
    }
    return InvalidField(
        "/instances",
        absl::StrCat("scaling ", id,
                     " down would stop a working instance while a lower index "
                     "is not available; wait for that one, or use --force "
                     "(force=true)"));
  }
  return absl::OkStatus();
}

absl::Status CheckDeploymentLimit(const State& state, const Change& change,
                                  size_t limit) {
  if (change.specs.empty() || state.deployments.size() < limit ||
      !LocksOf(state, change).empty())
    return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "Max number (", limit,
      ") of running deployments is reached. Wait for one to end, cancel one, "
      "or raise --max_running_deployments."));
}

absl::Status CheckPreconditions(const State& state, const Change& change,
                                bool force, size_t limit) {
  RETURN_IF_ERROR(KeepsVolumes(change));
  if (!force) RETURN_IF_ERROR(CheckUnlocked(state, change));
  RETURN_IF_ERROR(CheckStepsHaveRun(state, change));
  if (!force) RETURN_IF_ERROR(KeepsWorkingIndexes(state, change));
  return CheckDeploymentLimit(state, change, limit);
}

const DeploymentOutcome* FailedAwaited(const State& state,
                                       const DeploymentPlan& plan) {
  if (!plan.rollback_of.empty()) return nullptr;
  for (const std::string& id : plan.awaited) {
    const DeploymentOutcome* outcome = state.FindOutcome(id);
    if (outcome != nullptr &&
        (outcome->result == DeploymentOutcome::Result::kFailed ||
         !outcome->rollback_id.empty())) {
      return outcome;
    }
  }
  return nullptr;
}

bool AwaitsAnother(const State& state, const DeploymentPlan& plan) {
  return std::ranges::any_of(plan.awaited, [&](const std::string& id) {
    return state.deployments.contains(id);
  });
}

}  // namespace quorate::marathon
