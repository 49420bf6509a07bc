// The part of the Deployer that ends a deployment early, and rolls it back.

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/deployments/deployer.h"
#include "core/marathon/engine/deployments/preconditions.h"
#include "core/marathon/engine/deployments/rollback_scope.h"
#include "core/marathon/engine/deployments/takeover.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/marathon/engine/rules/first_starts.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/migrations.h"
#include "core/marathon/engine/rules/one_shots.h"
#include "core/marathon/engine/rules/verdict.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {
namespace {

// Returns a clause, or "". A closed port may also wait for the conversion of
// another service's data.
std::string ReasonAgainstRollback(const State& state, const Workload& workload,
                                  const ServiceVerdict& verdict) {
  const DeploymentPlan& plan = *LockingPlan(state, workload);
  if (!plan.rollback_of.empty() || verdict.cause == ServiceCause::kRouteRefused)
    return "";
  if (verdict.state == ServiceVerdict::kUnknown)
    return "the definition is not at fault";
  for (const auto& [id, entry] : plan.change->specs) {
    const Workload& writer = *state.FindWorkload(id);
    if (entry.Restarts() && WritesToVolume(*entry.after) &&
        !RunsOnce(*entry.after) &&
        (writer.deploying || OwesProof(state, writer)))
      return "a service may be converting its data";
  }
  return "";
}

// The removals that `plan` has left for after its other steps, and not begun.
Change PendingRemovals(const State& state, const DeploymentPlan& plan) {
  Change pending;
  const auto& specs = plan.change->specs;
  if (!plan.rollback_of.empty() ||
      std::ranges::none_of(
          specs, [](const auto& each) { return each.second.after != nullptr; }))
    return pending;
  for (const auto& [id, entry] : specs) {
    const Workload* workload = state.FindWorkload(id);
    if (entry.after || workload == nullptr || !workload->active) continue;
    pending.specs[id] = entry;
    for (const auto& [group, change] : plan.change->groups) {
      if (!change.after && IsWithin(id, group)) pending.groups[group] = change;
    }
  }
  return pending;
}

bool RollsBack(const RunSpec& spec) {
  return FailurePolicyOf(spec).on_failure ==
         FailurePolicy::OnFailure::kRollback;
}

// Makes the last failure of the new version the culprit. The host of a lost
// task cannot be asked for its output.
void BlameLastFailure(Workload& workload) {
  const std::optional<TaskFailure>& last = workload.last_failure;
  if (last && workload.active && last->version == workload.active->version &&
      last->condition < Condition::kDropped)
    workload.culprit = *last;
}

// What goes on of `running` beside the rollback `rollback_id`, which is empty
// if nothing is undone.
std::optional<Deployment> Continuation(Context& context,
                                       const Deployment& running,
                                       const RollbackScope& scope,
                                       const std::string& rollback_id) {
  if (scope.continued.empty()) return std::nullopt;
  Change ended = *running.plan->change;
  for (const std::string& id : scope.continued) ended.specs.erase(id);
  // The failure of an awaited deployment has had its effect.
  DeploymentPlan plan = *running.plan;
  plan.awaited.clear();
  return RemainderOf(
      context.state,
      {std::make_shared<const DeploymentPlan>(std::move(plan)), running.step},
      {.id = rollback_id,
       .change = std::make_shared<const Change>(std::move(ended))},
      context.random.Uuid());
}

// A service that the rollback starts as the failed deployment would have is no
// part of `undo`, but must still wait for its turn.
Change WithPendingStarts(const State& state, const RollbackScope& scope,
                         Change undo) {
  for (const std::string& id : scope.started) {
    const RunSpecPtr& active = state.FindWorkload(id)->active;
    if (active && active->instances == 0)
      undo.specs.try_emplace(id, active, state.catalog.FindSpec(id));
  }
  return undo;
}

}  // namespace

bool Deployer::FailIfAtFault(Workload& workload) {
  const State& state = context_.state;
  const DeploymentPlanPtr plan =
      state.deployments.at(workload.deployment_id).plan;
  const bool is_rollback = !plan->rollback_of.empty();
  if (!workload.rejection.empty()) {
    Fail(workload, CausesOf(workload),
         absl::StrCat(workload.id, ": ", workload.rejection),
         RollsBack(*workload.active));
  } else if (const DeploymentOutcome* failed = FailedAwaited(state, *plan)) {
    Fail(plan->id, /*culprit=*/"", {client::kSupersededCode},
         absl::StrCat("deployment ", failed->id,
                      ", which took over one of its steps, did not succeed"),
         /*roll_back=*/true);
  } else if (is_rollback && CrashesOnNewerData(state, *plan, workload)) {
    ReturnToNewerImage(workload);
  } else if (workload.deploying && workload.suspended &&
             !(is_rollback && IsUnfinishedOneShot(workload))) {
    // A user who sets just QUORATE_MAX_FAILURES expects to find the app
    // suspended, and not rolled back.
    const RunSpec& spec = *workload.active;
    const UpgradePolicy policy = UpgradePolicyOf(spec);
    const bool asked =
        workload.verifying || policy.deadline_seconds ||
        policy.on_failure != UpgradePolicy::OnFailure::kUnspecified;
    BlameLastFailure(workload);
    Fail(workload, CausesOf(workload),
         absl::StrCat(workload.id, ": ", workload.last_failure->message),
         asked && RollsBack(spec) && !is_rollback);
  } else {
    return false;
  }
  return true;
}

void Deployer::ReturnToNewerImage(Workload& workload) {
  const std::string id = workload.deployment_id;
  RollbackScope scope;
  for (const auto& [each, entry] :
       context_.state.deployments.at(id).plan->change->specs) {
    if (each == workload.id) {
      scope.undone.specs[each] = entry;
    } else {
      scope.continued.insert(each);
    }
  }
  BlameLastFailure(workload);
  progress_.at(id).codes = CausesOf(workload);
  ++counters_.failed;
  ReverseOrAbandon(
      id,
      absl::StrCat(workload.id, ": ", workload.last_failure->message,
                   "; it returns to its newer image and stays there, because "
                   "the earlier one fails on the present data"),
      scope);
}

void Deployer::OnExpired(Workload& workload, const ServiceVerdict& verdict) {
  const State& state = context_.state;
  const DeploymentPlan& plan = *LockingPlan(state, workload);
  const RunSpec& spec = *workload.active;
  const bool rolls_back = RollsBack(spec) && plan.rollback_of.empty();
  if (verdict.text.empty()) {
    BlameLastFailure(workload);
    return Fail(workload, {client::kUnfinishedCode, "app=" + workload.id},
                absl::StrCat(workload.id, " has not settled in time (",
                             kDeployDeadlineLabel, "): ",
                             WaitReason(state, workload, context_.clock.Now())),
                rolls_back);
  }
  if (const Instance* culprit = state.FindByTask(verdict.task_id))
    workload.culprit = {.task_id = verdict.task_id,
                        .agent_id = culprit->agent->id};
  const std::string reason =
      absl::StrCat(workload.id, ": ", verdict.text,
                   verdict.remedy.empty() ? "" : "; ", verdict.remedy);
  const std::string against = ReasonAgainstRollback(state, workload, verdict);
  const client::Causes codes = CausesOf(workload, verdict.cause);
  if (against.empty()) return Fail(workload, codes, reason, rolls_back);
  progress_.at(plan.id).codes = codes;
  // Fail would still roll back if a migration is pending.
  ++counters_.failed;
  Abandon(std::string(plan.id), Result::kFailed,
          absl::StrCat(reason, "; nothing is rolled back, because ", against));
}

void Deployer::OnDeadline(const RunSpec& spec) {
  Workload& workload = context_.state.WorkloadFor(spec.id);
  const std::string reason = absl::StrCat(
      spec.id, " was not deployed within ",
      UpgradePolicyOf(spec).deadline_seconds.value_or(0), " s (",
      kDeployDeadlineLabel,
      "): ", WaitReason(context_.state, workload, context_.clock.Now()));
  if (!IsUnfinishedOneShot(workload)) BlameLastFailure(workload);
  Fail(workload, {client::kUnfinishedCode, "app=" + spec.id}, reason,
       RollsBack(spec));
}

void Deployer::FailFirstDeployment(const std::string& id, std::string reason) {
  const State& state = context_.state;
  Change unstarted = *state.deployments.at(id).plan->change;
  const std::vector<std::string> spared = ServicesToSpare(state, unstarted);
  for (const std::string& each : spared) unstarted.specs.erase(each);
  if (!spared.empty())
    absl::StrAppend(&reason, "; nothing was stopped, and these stay deployed: ",
                    absl::StrJoin(spared, ", "));
  const absl::StatusOr<Change> undo = Undo(state, unstarted, NextVersion());
  if (!undo.ok()) return Abandon(id, Result::kFailed, reason);
  if (!undo->specs.empty())
    ApplyChange(context_, std::make_shared<const Change>(*undo));
  End(id, Result::kFailed, reason);
}

void Deployer::Fail(const Workload& culprit, std::vector<std::string> codes,
                    const std::string& reason, bool roll_back) {
  Fail(std::string(culprit.deployment_id), culprit.id, std::move(codes), reason,
       roll_back);
}

void Deployer::Fail(const std::string& id, const std::string& culprit,
                    std::vector<std::string> codes, const std::string& reason,
                    bool roll_back) {
  const State& state = context_.state;
  const DeploymentPlanPtr plan = state.deployments.at(id).plan;
  progress_.at(id).codes = std::move(codes);
  ++counters_.failed;
  if (!roll_back && PendingMigrationsOf(state, *plan).empty())
    return Abandon(id, Result::kFailed, reason);
  if (IdsWithNewData(state, *plan->change).empty() &&
      IsFirstDeployment(state, *plan->change))
    return FailFirstDeployment(id, reason);
  const RollbackScope scope =
      ScopeOfFailure(state, *plan->change, culprit, NextVersion());
  ReverseOrAbandon(id, reason + scope.remarks, scope);
}

void Deployer::ReverseOrAbandon(const std::string& id,
                                const std::string& reason,
                                const RollbackScope& scope) {
  const absl::Status reversed =
      Reverse(id, Result::kFailed, reason, scope, {Purpose::Kind::kUndo})
          .status();
  if (reversed.ok()) return;
  Abandon(id, Result::kFailed,
          absl::StrCat(reason, "; later changes prevent a rollback: ",
                       reversed.message()));
}

absl::StatusOr<Submitted> Deployer::Reverse(const std::string& id,
                                            Result result, std::string reason,
                                            const RollbackScope& scope,
                                            const Purpose& purpose) {
  State& state = context_.state;
  const Deployment running = state.deployments.at(id);
  absl::StatusOr<Change> change = Undo(state, scope.undone, NextVersion());
  // Without a rollback, the definitions of the later steps would take effect.
  if (!change.ok() && result == Result::kFailed) {
    const RevertiblePart part =
        FindRevertiblePart(state.catalog, scope.undone, NextVersion());
    absl::StrAppend(
        &reason, "; later changes keep the rollback from restoring ",
        absl::StrJoin(part.lost, " and "), ": ", change.status().message());
    change = Undo(state, part.change, NextVersion());
  }
  if (!change.ok()) return change.status();
  change->purpose = purpose;
  const std::string rollback_id =
      scope.undone.specs.empty() ? "" : context_.random.Uuid();
  const std::optional<Deployment> rest =
      Continuation(context_, running, scope, rollback_id);
  if (rest) {
    for (const auto& [each, entry] : rest->plan->change->specs)
      state.WorkloadFor(each).deployment_id = rest->plan->id;
    absl::StrAppend(&reason, "; deployment ", rest->plan->id, " goes on with ",
                    absl::StrJoin(scope.continued, ", "));
  }
  End(running.plan->id, result, reason, rollback_id);
  Submitted rollback;
  if (!rollback_id.empty()) {
    const auto plan = std::make_shared<const Change>(
        WithPendingStarts(state, scope, *change));
    rollback = Start(
        std::make_shared<const Change>(*std::move(change)),
        {.id = rollback_id, .change = plan, .rollback_of = running.plan->id});
  }
  if (rest) Continue(state.deployments[rest->plan->id] = *rest);
  return rollback;
}

std::string Deployer::WithdrawWaiting(const std::string& id) {
  const State& state = context_.state;
  const auto depends = [&](const auto& other) {
    return other.second.plan->awaited.contains(id) &&
           !WaitingDefinitions(state, *other.second.plan).specs.empty();
  };
  while (true) {
    const auto other = std::ranges::find_if(state.deployments, depends);
    if (other == state.deployments.end()) break;
    Abandon(
        std::string(other->first), Result::kCancelled,
        absl::StrCat("It waited for deployment ", id, ", which was ended."));
  }
  const Change waiting =
      WaitingDefinitions(state, *state.deployments.at(id).plan);
  if (waiting.specs.empty()) return "";
  const RevertiblePart part =
      FindRevertiblePart(state.catalog, waiting, NextVersion());
  const absl::StatusOr<Change> undo = Undo(state, part.change, NextVersion());
  if (undo.ok()) ApplyChange(context_, std::make_shared<const Change>(*undo));
  return absl::StrCat(" (the definitions that waited for a one-shot app ",
                      undo.ok() ? "are withdrawn" : "cannot be withdrawn: ",
                      undo.status().message(), ")");
}

void Deployer::Abandon(const std::string& id, Result result,
                       std::string reason) {
  State& state = context_.state;
  absl::StrAppend(&reason, WithdrawWaiting(id));
  const Change pending = PendingRemovals(state, *state.deployments.at(id).plan);
  if (!pending.specs.empty()) {
    const absl::StatusOr<Change> undo = Undo(state, pending, NextVersion());
    if (undo.ok()) ApplyChange(context_, std::make_shared<const Change>(*undo));
    absl::StrAppend(&reason, " (the apps and pods that it omits ",
                    undo.ok() ? "are kept" : "cannot be kept: ",
                    undo.status().message(), ")");
  }
  End(id, result, reason);
}

}  // namespace quorate::marathon
