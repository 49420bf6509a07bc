#include "core/marathon/engine/deployments/canaries.h"

#include <glog/logging.h>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/marathon/planning/rollout.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {
namespace {

bool WantsCanaries(const SpecChange& upgrade) {
  return upgrade.before->instances > 0 && IsReplicated(*upgrade.before) &&
         CanaryPolicyOf(*upgrade.after).instances > 0;
}

bool AreCanariesAvailable(const Workload& workload) {
  const auto count = [&](Availability availability) {
    return workload.instances.Count(Config::kCurrent, availability);
  };
  return count(Availability::kAvailable) + count(Availability::kLeaving) >=
         CanaryPolicyOf(*workload.active).instances;
}

// True if the deployment has changed the number of stable instances, and they
// are not all available yet.
bool IsScalingStable(const Workload& workload) {
  const RunSpec& stable = *workload.canary->stable;
  const auto count = [&](Availability availability) {
    return workload.instances.Count(Config::kOutdated, availability);
  };
  return stable.last_scaling_at == workload.active->version &&
         count(Availability::kAvailable) + count(Availability::kLeaving) <
             HoldOf(*workload.active, stable).stable;
}

}  // namespace

bool FailsToScaleStable(const Workload& workload) {
  const std::optional<TaskFailure>& failure = workload.last_failure;
  return workload.AwaitsPromotion() && IsScalingStable(workload) && failure &&
         failure->version < workload.active->config &&
         failure->time >= workload.active->version;
}

Change FromStableDefinitions(const State& state, Change change) {
  for (const auto& [id, entry] : change.specs) {
    const Workload* workload = state.FindWorkload(id);
    if (workload == nullptr || !workload->canary || !entry.after) continue;
    const Canary& canary = *workload->canary;
    if (canary.phase != Canary::Phase::kPromoted)
      UpgradeFrom(canary.stable, change);
  }
  return change;
}

void Canaries::Begin(const DeploymentPlan& plan) {
  if (!plan.rollback_of.empty()) return;
  for (const auto& [id, change] : plan.change->specs) {
    if (!plan.change->Upgrades(id) || !WantsCanaries(change)) continue;
    Workload& workload = context_.state.WorkloadFor(id);
    if (!workload.canary) {
      workload.canary.emplace();
      context_.Save(workload);
    }
    workload.canary->stable = change.before;
    // Stored instances refer to this version, which --zk_max_versions may have
    // just dropped.
    if (workload.versions.emplace(change.before->version, change.before)
            .second) {
      context_.journal.Save(*change.before);
    }
  }
}

void Canaries::End(Workload& workload) {
  if (!workload.canary) return;
  healthy_periods_.erase(workload.id);
  workload.canary.reset();
  context_.Save(workload);
}

void Canaries::OnEvaluated(Workload& workload) {
  if (!AreCanariesAvailable(workload)) {
    healthy_periods_.erase(workload.id);
    return;
  }
  if (workload.canary->phase == Canary::Phase::kStarting) {
    if (IsScalingStable(workload) && !FailsToScaleStable(workload)) return;
    Enter(workload, Canary::Phase::kHeld);
  }
  const auto period = CanaryPolicyOf(*workload.active).promote_after;
  if (!period || healthy_periods_.contains(workload.id)) return;
  healthy_periods_[workload.id] =
      context_.clock.RunAfter(*period, [this, &workload] {
        // A lost subscription makes the canaries unconfirmed without an
        // evaluation.
        if (AreCanariesAvailable(workload))
          return Enter(workload, Canary::Phase::kPromoted);
        healthy_periods_.erase(workload.id);
      });
}

absl::Status Canaries::Promote(Workload& workload, bool force) {
  if (!workload.canary) {
    return client::Because(
        client::kTooLateCode,
        absl::FailedPreconditionError(
            absl::StrCat(workload.id, " has no canaries to promote; the label ",
                         kCanaryInstancesLabel, " holds its next upgrade")));
  }
  if (workload.canary->phase == Canary::Phase::kPromoted)
    return absl::OkStatus();
  if (!force &&
      !(workload.AwaitsPromotion() && AreCanariesAvailable(workload))) {
    return client::Because(
        client::kNotRunningCode,
        absl::FailedPreconditionError(absl::StrCat(
            "The canaries of ", workload.id, " are not all available (",
            ReasonOfInstances(context_.state, workload, context_.clock.Now()),
            "); wait for them, or force the promotion")));
  }
  Enter(workload, Canary::Phase::kPromoted);
  return absl::OkStatus();
}

void Canaries::Enter(Workload& workload, Canary::Phase phase) {
  const bool promoted = phase == Canary::Phase::kPromoted;
  LOG(INFO) << "the canaries of " << workload.id << " are "
            << (promoted ? "promoted" : "held");
  workload.canary->phase = phase;
  if (promoted) workload.canary->promoted_at = context_.clock.WallNow();
  context_.Save(workload);
  on_phase_(workload);
  healthy_periods_.erase(workload.id);
}

}  // namespace quorate::marathon
