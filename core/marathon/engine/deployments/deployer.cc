#include "core/marathon/engine/deployments/deployer.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/deployments/preconditions.h"
#include "core/marathon/engine/deployments/takeover.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/migrations.h"
#include "core/marathon/engine/rules/modes.h"
#include "core/marathon/engine/rules/one_shots.h"
#include "core/marathon/engine/rules/pinned_images.h"
#include "core/marathon/planning/every_agent.h"
#include "core/marathon/planning/rollout.h"
#include "core/marathon/state/plan.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using Type = Event::Type;

// A new leader needs time to confirm instances before it judges a deadline.
constexpr io::Duration kTimeAfterFailover = std::chrono::seconds(30);

absl::Status NoSuchDeployment(const std::string& id) {
  return absl::NotFoundError(
      absl::StrCat("DeploymentPlan ", id, " does not exist"));
}

// True if `step` scales or upgrades, or did so before a takeover emptied it.
bool LaunchesInstances(const Step& step) {
  return step.empty() || step.front().type == Action::Type::kScale ||
         step.front().type == Action::Type::kRestart;
}

bool AwaitsVerdict(const State& state, const DeploymentPlan& plan) {
  return std::ranges::any_of(plan.change->specs, [&](const auto& each) {
    return HoldsDeployment(state, *state.FindWorkload(each.first));
  });
}

bool IsComplete(const Workload& workload, const SpecChange& change,
                io::WallTime now) {
  const InstanceSet& instances = workload.instances;
  if (!change.after) return instances.all().empty();
  if (RunsOnce(*change.after)) {
    return instances.all().empty() &&
           (workload.Wanted() == 0 || workload.suspended);
  }
  if (RunsOnEveryAgent(*change.after) && change.after->instances > 0)
    return CoversEveryAgent(workload, now);
  if (workload.replacing) {
    return HasConverged(instances, *workload.Target(), Mode::kReplace);
  }
  // Scaling down does not wait for the remaining instances to be healthy.
  if (change.after->instances < change.before->instances) {
    return instances.Live() <= change.after->instances &&
           instances.Count(Availability::kStopping) == 0;
  }
  return HasConverged(instances, *workload.Target(), Mode::kMaintain);
}

bool IsSameVersion(const RunSpecPtr& a, const RunSpecPtr& b) {
  return a && b ? a->version == b->version : a == b;
}

// True if new settings, such as a longer deadline, find an upgrade that was
// stopped halfway. They are in effect only once that is finished. A version
// with canaries must not spread without a promotion, though.
bool ResumesUpgrade(const Workload& workload, const SpecChange& change) {
  return change.after && HasOutdatedInstances(workload) &&
         ConfigDiffers(*change.before, *change.after) &&
         !UpgradePolicyOf(*change.after).canaries;
}

bool HoldsPorts() { return !Mutated(NamedBug("marathon.frees_ports_at_once")); }

TaskFailure CulpritOf(const State& state, const DeploymentPlan& plan) {
  for (const auto& [id, change] : plan.change->specs) {
    const Workload& workload = *state.FindWorkload(id);
    if (workload.culprit) return *workload.culprit;
  }
  return UnsuccessfulRunOf(state, plan);
}

}  // namespace

Deployer::Deployer(Context& context)
    : context_(context),
      canaries_(context,
                [this](const Workload& workload) {
                  StartDeadlines(
                      context_.state.deployments.at(workload.deployment_id),
                      io::Duration::zero());
                }),
      name_servers_(context.clock) {
  name_servers_.on_reports_changed = [this] {
    for (const auto& [id, progress] : progress_) {
      if (progress.barrier) AdvanceAfter(id, io::Duration::zero());
    }
  };
}

void Deployer::Recover() {
  MeasureDefinitions(context_.state);
  for (const DeploymentOutcome& outcome : context_.state.outcomes) {
    last_version_ = std::max(last_version_, outcome.version);
  }
  for (auto& [id, deployment] : context_.state.deployments) {
    LOG(INFO) << "resuming deployment " << id << " at step "
              << deployment.step + 1;
    Track(deployment, kTimeAfterFailover);
    if (!Mutated(Bug::kMarathonDeploymentNotResumed)) StartStep(deployment);
  }
  // A stored phase means nothing without the deployment of its canaries.
  for (auto& [id, workload] : context_.state.workloads) {
    if (workload.canary && !workload.canary->stable) canaries_.End(workload);
  }
}

Version Deployer::NextVersion() const {
  return marathon::NextVersion(
      std::max(context_.state.catalog.version(), last_version_),
      context_.clock.WallNow());
}

absl::StatusOr<Submitted> Deployer::Submit(const Edit& edit, bool force,
                                           bool verify) {
  return SubmitAs("", edit, force, verify);
}

absl::StatusOr<Submitted> Deployer::SubmitAs(std::string id, const Edit& edit,
                                             bool force, bool verify) {
  State& state = context_.state;
  absl::StatusOr<Change> change = edit(state.catalog, NextVersion());
  const size_t limit = context_.options.max_running_deployments;
  const absl::Status status =
      change.ok() ? CheckPreconditions(state, *change, force, limit)
                  : change.status();
  if (absl::IsResourceExhausted(status) && state.deployments.size() >= limit)
    ++counters_.dismissed;
  RETURN_IF_ERROR(status);
  // It is always drawn, so that later draws do not depend on the client.
  const std::string random_id = context_.random.Uuid();
  if (id.empty() || state.deployments.contains(id) ||
      state.FindOutcome(id) != nullptr)
    id = random_id;
  const Submitted submitted =
      Begin({.id = std::move(id),
             .change = std::make_shared<const Change>(*std::move(change)),
             .verify = verify});
  on_submitted_(submitted);
  return submitted;
}

Submitted Deployer::Begin(const DeploymentPlan& draft) {
  State& state = context_.state;
  const ChangePtr& change = draft.change;
  const std::set<std::string> locks = LocksOf(state, *change);
  if (locks.size() == 1) {
    Deployment& running = state.deployments.at(*locks.begin());
    if (auto joined = JoinedBy(state, running, *change, draft.verify))
      return Join(running, *std::move(joined), change);
  }
  return locks.empty() ? Start(change, draft)
                       : StartForced(change, draft, locks);
}

Submitted Deployer::Join(Deployment& running, Deployment joined,
                         const ChangePtr& change) {
  State& state = context_.state;
  const DeploymentPlanPtr plan = joined.plan;
  LOG(INFO) << "a change of " << change->specs.size()
            << " services joins deployment " << plan->id;
  for (const auto& [id, entry] : change->specs) {
    Workload& workload = state.WorkloadFor(id);
    if (workload.canary && workload.canary->phase != Canary::Phase::kPromoted)
      canaries_.End(workload);
  }
  last_version_ = std::max(last_version_, change->version);
  if (HoldsPorts()) state.catalog.ReleasePorts(*running.plan->change);
  ApplyChange(context_, change);
  context_.Emit({.type = Type::kGroupChangeSuccess,
                 .plan = std::make_shared<const DeploymentPlan>(
                     DeploymentPlan{.id = plan->id, .change = change})});
  running = std::move(joined);
  progress_.erase(plan->id);
  Continue(running);
  return {.deployment_id = plan->id, .change = change};
}

Submitted Deployer::StartForced(const ChangePtr& change, DeploymentPlan draft,
                                const std::set<std::string>& locks) {
  State& state = context_.state;
  Takeover takeover = PlanTakeover(state, *change, draft.verify);
  std::vector<Deployment> remainders;
  std::map<std::string, std::set<std::string>> successors;
  for (const std::string& lock : locks) {
    std::string reason =
        absl::StrCat("The forced deployment ", draft.id, " has superseded it.");
    successors[lock] = {draft.id};
    if (const auto rest = RemainderOf(state, state.deployments.at(lock), draft,
                                      context_.random.Uuid())) {
      for (const auto& [id, entry] : rest->plan->change->specs)
        state.WorkloadFor(id).deployment_id = rest->plan->id;
      absl::StrAppend(&reason, " Deployment ", rest->plan->id,
                      " continues with its other apps and pods.");
      successors[lock].insert(rest->plan->id);
      remainders.push_back(*rest);
    }
    End(lock, Result::kCancelled, reason);
  }
  for (const auto& [id, canary] : takeover.promoted)
    state.WorkloadFor(id).canary = canary;
  ChangePtr unapplied = change;
  if (!takeover.abandoned.specs.empty()) {
    ApplyChange(context_, change);
    const absl::StatusOr<Change> undo =
        Undo(state, takeover.abandoned, NextVersion());
    LOG_IF(WARNING, !undo.ok()) << "deployment " << draft.id
                                << " cannot restore the stable definitions: "
                                << undo.status().message();
    unapplied = std::make_shared<const Change>(undo.value_or(Change()));
    for (const auto& [id, entry] : unapplied->specs) {
      takeover.change.specs.at(id).after = entry.after;
      takeover.change.restored[id] = unapplied->restored.at(id);
    }
  }
  draft.change = std::make_shared<const Change>(std::move(takeover.change));
  draft.verify = takeover.verify;
  Start(unapplied, draft);
  for (const Deployment& rest : remainders)
    state.deployments[rest.plan->id] = rest;
  for (const auto& [lock, ids] : successors) ReplaceAwaited(lock, ids);
  for (const Deployment& rest : remainders)
    Continue(state.deployments.at(rest.plan->id));
  return {.deployment_id = draft.id, .change = change};
}

void Deployer::Continue(Deployment& deployment) {
  context_.journal.Save(*deployment.plan);
  Track(deployment, kTimeAfterFailover);
  RunSteps(deployment);
}

void Deployer::ReplaceAwaited(const std::string& id,
                              const std::set<std::string>& successors) {
  for (auto& [own_id, deployment] : context_.state.deployments) {
    if (!deployment.plan->awaited.contains(id)) continue;
    DeploymentPlan plan = *deployment.plan;
    plan.awaited.erase(id);
    plan.awaited.insert(successors.begin(), successors.end());
    context_.journal.Save(plan);
    deployment.plan = std::make_shared<const DeploymentPlan>(std::move(plan));
    StartDeadlines(deployment, io::Duration::zero());
  }
}

absl::Status Deployer::Cancel(const std::string& id) {
  if (!progress_.contains(id)) return NoSuchDeployment(id);
  Abandon(id, Result::kCancelled, "It was cancelled by a request.");
  return absl::OkStatus();
}

absl::StatusOr<Submitted> Deployer::RollBack(const std::string& id,
                                             const Purpose& purpose) {
  if (!progress_.contains(id)) return NoSuchDeployment(id);
  RETURN_IF_ERROR(
      CheckReversible(context_.state, *context_.state.deployments.at(id).plan));
  ASSIGN_OR_RETURN(
      const Submitted submitted,
      Reverse(id, Result::kCancelled, "It was rolled back by a request.",
              {*context_.state.deployments.at(id).plan->change}, purpose));
  on_submitted_(submitted);
  return submitted;
}

Submitted Deployer::Start(const ChangePtr& change, DeploymentPlan draft) {
  draft.steps = Plan(context_.state.catalog, *draft.change,
                     draft.rollback_of.empty() ? Stops::kLast : Stops::kFirst);
  const auto plan = std::make_shared<const DeploymentPlan>(std::move(draft));
  const std::string& id = plan->id;
  LOG(INFO) << "starting deployment " << id << " of "
            << plan->change->specs.size() << " apps and pods in "
            << plan->steps.size() << " steps";
  ++counters_.started;
  last_version_ = std::max(last_version_, plan->change->version);
  PinReplacedImages(*plan->change, context_.state);
  ApplyChange(context_, change);
  context_.journal.Save(*plan);
  context_.Emit({.type = Type::kGroupChangeSuccess, .plan = plan});
  Deployment& deployment = context_.state.deployments[id];
  deployment.plan = plan;
  Track(deployment, io::Duration::zero());
  RunSteps(deployment);
  return {.deployment_id = id, .change = change};
}

void Deployer::Track(const Deployment& deployment, io::Duration least_time) {
  const DeploymentPlan& plan = *deployment.plan;
  for (const auto& [id, change] : plan.change->specs) {
    context_.state.WorkloadFor(id).deployment_id = plan.id;
  }
  if (HoldsPorts()) context_.state.catalog.HoldPorts(*plan.change);
  canaries_.Begin(plan);
  StartDeadlines(deployment, least_time);
}

void Deployer::StartDeadlines(const Deployment& deployment,
                              io::Duration least_time) {
  const DeploymentPlan& plan = *deployment.plan;
  Progress& progress = progress_[plan.id];
  progress.deadlines.clear();
  if (!plan.rollback_of.empty() || AwaitsAnother(context_.state, plan)) return;
  io::WallTime start = plan.change->version;
  for (const std::string& id : plan.awaited) {
    if (const DeploymentOutcome* outcome = context_.state.FindOutcome(id))
      start = std::max(start, outcome->finished_at);
  }
  for (const auto& [id, change] : plan.change->specs) {
    const std::optional<Canary>& canary = context_.state.WorkloadFor(id).canary;
    if (!canary) continue;
    if (canary->phase == Canary::Phase::kHeld) return;
    start = std::max(start, canary->promoted_at);
  }
  const io::Duration elapsed = context_.clock.WallNow() - start;
  for (size_t step = deployment.step; step < plan.steps.size(); ++step) {
    for (const Action& action : plan.steps[step]) {
      const RunSpecPtr& spec = plan.change->specs.at(action.id).after;
      const std::optional<io::Duration> deadline =
          spec ? FailurePolicyOf(*spec).deploy_deadline : std::nullopt;
      const bool finished = step == deployment.step && progress.started &&
                            !progress.unfinished.contains(action.id);
      if (!deadline || finished) continue;
      progress.deadlines[action.id].Start(
          context_.clock,
          std::min(*deadline, std::max(*deadline - elapsed, least_time)),
          [this, spec] { OnDeadline(*spec); });
    }
  }
}

void Deployer::RunSteps(Deployment& deployment) {
  const DeploymentPlanPtr plan = deployment.plan;
  while (deployment.step < plan->steps.size()) {
    StartStep(deployment);
    if (!MayCompleteStep(deployment)) {
      return context_.journal.SaveStep(deployment);
    }
    CompleteStep(deployment);
  }
  End(plan->id, Result::kSucceeded, "");
}

void Deployer::StartStep(const Deployment& deployment) {
  const DeploymentPlanPtr& plan = deployment.plan;
  context_.Emit(
      {.type = Type::kDeploymentInfo, .plan = plan, .step = deployment.step});
  progress_.at(plan->id).started = true;
  for (const Action& action : plan->steps[deployment.step]) {
    // A new definition gets its instances from a later kScale.
    if (action.type == Action::Type::kStart) continue;
    const SpecChange& change = plan->change->specs.at(action.id);
    Workload& workload = context_.state.WorkloadFor(action.id);
    Activate(context_, workload, change.after);
    workload.deploying = true;
    // A new definition may find the instances of a removed one with its id.
    workload.replacing =
        !change.before || change.Restarts() ||
        (plan->rollback_of.empty() && ResumesUpgrade(workload, change));
    workload.verifying = change.after && (plan->verify || workload.canary);
    if (!plan->rollback_of.empty() && IsUnfinishedOneShot(workload)) {
      Suspend(context_, workload);  // A rollback runs no one-shot app.
    }
    progress_.at(plan->id).unfinished.insert(action.id);
    context_.Touch(workload);
  }
}

void Deployer::CompleteStep(Deployment& deployment) {
  context_.Emit({.type = Type::kDeploymentStepSuccess,
                 .plan = deployment.plan,
                 .step = deployment.step});
  ++deployment.step;
}

bool Deployer::MayCompleteStep(const Deployment& deployment) {
  const DeploymentPlan& plan = *deployment.plan;
  Progress& progress = progress_.at(plan.id);
  if (!progress.unfinished.empty() || AwaitsVerdict(context_.state, plan))
    return false;
  const size_t next = deployment.step + 1;
  if (next == plan.steps.size()) return true;
  if (AwaitsAnother(context_.state, plan)) return false;
  if (!LaunchesInstances(plan.steps[deployment.step]) ||
      !LaunchesInstances(plan.steps[next]))
    return true;
  if (!progress.barrier) progress.barrier = name_servers_.Raise();
  // This is read first, because the time may run out between the two calls.
  const io::Duration time_left = name_servers_.TimeLeft(*progress.barrier);
  if (name_servers_.HavePassed(*progress.barrier)) {
    progress.barrier.reset();
    progress.barrier_timer.Cancel();
    return true;
  }
  AdvanceAfter(plan.id, time_left);
  return false;
}

void Deployer::AdvanceAfter(const std::string& id, io::Duration delay) {
  progress_.at(id).barrier_timer = context_.clock.RunAfter(
      delay, [this, id] { Advance(context_.state.deployments.at(id)); });
}

void Deployer::Advance(Deployment& deployment) {
  if (!MayCompleteStep(deployment)) return;
  CompleteStep(deployment);
  RunSteps(deployment);
}

void Deployer::OnEvaluated(Workload& workload) {
  Deployment& deployment =
      context_.state.deployments.at(workload.deployment_id);
  const DeploymentPlanPtr plan = deployment.plan;
  if (FailIfAtFault(workload)) return;
  if (!workload.deploying) {
    if (progress_.at(plan->id).started) Advance(deployment);
    return;
  }
  const SpecChange& change = plan->change->specs.at(workload.id);
  const bool is_one_shot = IsUnfinishedOneShot(workload);
  if (workload.AwaitsPromotion()) return canaries_.OnEvaluated(workload);
  if (!IsComplete(workload, change, context_.clock.WallNow())) return;
  if (change.after && RunsOnEveryAgent(*change.after)) {
    MarkCompleted(workload);
    context_.Save(workload);
  }
  if (!change.after) {
    context_.Emit({.type = Type::kAppTerminated, .spec = change.before});
  }
  workload.deploying = workload.replacing = false;
  if (is_one_shot) context_.Touch(workload);  // It leaves the launch queue.
  Progress& progress = progress_.at(plan->id);
  progress.deadlines.erase(workload.id);
  progress.unfinished.erase(workload.id);
  Advance(deployment);
}

void Deployer::End(const std::string& id, Result result,
                   const std::string& reason, const std::string& rollback_id) {
  State& state = context_.state;
  const auto [plan, step] = state.deployments.at(id);
  const TaskFailure culprit = CulpritOf(state, *plan);
  for (const auto& [spec_id, change] : plan->change->specs) {
    Workload& workload = state.WorkloadFor(spec_id);
    if (workload.deployment_id != plan->id) continue;  // A remainder has it.
    workload.deployment_id.clear();
    workload.deploying = workload.replacing = workload.verifying = false;
    workload.rejection = workload.rejection_code = "";
    workload.culprit.reset();
    canaries_.End(workload);
    context_.Touch(workload);
  }
  if (result == Result::kSucceeded) {
    LOG(INFO) << "deployment " << plan->id << " has succeeded";
    context_.Emit({.type = Type::kDeploymentSuccess, .plan = plan});
  } else {
    LOG(WARNING) << "deployment " << plan->id << " has ended: " << reason;
    context_.Emit(
        {.type = Type::kDeploymentStepFailure, .plan = plan, .step = step});
    context_.Emit(
        {.type = Type::kDeploymentFailed, .plan = plan, .text = reason});
  }
  state.outcomes.push_back(
      {.id = plan->id,
       .version = plan->change->version,
       .result = result,
       .reason = reason,
       .rollback_id = rollback_id,
       .finished_at = context_.clock.WallNow(),
       .task_id = culprit.task_id,
       .agent_id = culprit.agent_id,
       .codes = result == Result::kCancelled
                    ? client::Causes{client::kCancelledCode}
                    : progress_[plan->id].codes});
  context_.journal.Save(state.outcomes.back());
  if (on_end_) on_end_(*plan, result);
  while (state.outcomes.size() > State::kMaxOutcomes) {
    context_.journal.Delete(state.outcomes.front());
    state.outcomes.pop_front();
  }
  context_.journal.Delete(*plan);
  state.deployments.erase(plan->id);
  progress_.erase(plan->id);
  if (HoldsPorts()) state.catalog.ReleasePorts(*plan->change);
  for (const auto& [other_id, other] : state.deployments) {
    if (!other.plan->awaited.contains(plan->id)) continue;
    StartDeadlines(other, io::Duration::zero());
    context_.Touch(state.WorkloadFor(other.plan->change->specs.begin()->first));
  }
}

void Deployer::CheckInvariants(Invariants& check) const {
  const State& state = context_.state;
  for (const auto& [id, deployment] : state.deployments) {
    const DeploymentPlan& plan = *deployment.plan;
    if (!check.Require(
            progress_.contains(id) && deployment.step < plan.steps.size(), id,
            "a deployment is at one of its steps"))
      return;
    const Progress& progress = progress_.at(id);
    check.Require(!progress.started || !progress.unfinished.empty() ||
                      progress.barrier || AwaitsAnother(state, plan) ||
                      AwaitsVerdict(state, plan),
                  id, "a deployment that waits for nothing advances");
    for (const auto& [spec_id, change] : plan.change->specs) {
      const Workload* workload = state.FindWorkload(spec_id);
      if (!check.Require(workload && workload->deployment_id == id, spec_id,
                         "a deployment locks all that it changes"))
        return;
      check.Require(
          workload->deploying == progress.unfinished.contains(spec_id), spec_id,
          "a step waits for the workloads that it acts on");
      check.Require(
          !workload->deploying || IsSameVersion(workload->active, change.after),
          spec_id, "a step has activated its definitions");
    }
  }
  for (const auto& [id, workload] : state.workloads) {
    check.Require(workload.rejection.empty(), id,
                  "a rejection ends its deployment at once");
    check.Require(!workload.active ||
                      workload.versions.contains(workload.active->version),
                  id, "the active definition is a kept version");
    if (workload.deployment_id.empty()) {
      check.Require(!workload.deploying && !workload.replacing &&
                        !workload.verifying && !workload.canary,
                    id, "a deployment leaves no state behind");
      check.Require(IsSameVersion(workload.active, state.catalog.FindSpec(id)),
                    id, "an unlocked workload runs the catalog's definition");
      continue;
    }
    const auto lock = state.deployments.find(workload.deployment_id);
    check.Require(lock != state.deployments.end() &&
                      lock->second.plan->change->specs.contains(id),
                  id, "a lock belongs to a running deployment");
  }
}

}  // namespace quorate::marathon
