#include "core/marathon/engine/deployments/takeover.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutation.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/deployments/canaries.h"
#include "core/marathon/engine/rules/migrations.h"

namespace quorate::marathon {
namespace {

bool TakesOverAll() {
  return Mutated(NamedBug("marathon.force_takes_over_all"));
}

const DeploymentPlan& PlanOf(const State& state, const Workload& workload) {
  return *state.deployments.at(workload.deployment_id).plan;
}

bool IsVerified(const State& state, const Workload& workload) {
  return PlanOf(state, workload).verify || workload.canary;
}

// The definition that an upgrade of `workload` has yet to replace, or null.
RunSpecPtr StillServing(const State& state, const Workload& workload) {
  const DeploymentPlan& plan = PlanOf(state, workload);
  const SpecChange& upgrade = plan.change->specs.at(workload.id);
  // An app that is created again may have instances from before its deletion.
  for (const auto& [id, instance] : workload.instances.all()) {
    if (!upgrade.before && !instance.decommissioned &&
        SpecChange{instance.spec, upgrade.after}.Restarts())
      return instance.spec;
  }
  if (!upgrade.Restarts()) return nullptr;
  // Nothing may return to the definition that a rollback removes.
  if (!plan.rollback_of.empty() && !IsVerified(state, workload)) return nullptr;
  const bool is_due = SpecChange{workload.active, upgrade.after}.Restarts();
  return is_due || HasOutdatedInstances(workload) ? upgrade.before : nullptr;
}

RunSpecPtr ScaledLike(RunSpec stable, const RunSpec& wanted) {
  stable.instances = wanted.instances;
  stable.last_scaling_at = wanted.version;
  return std::make_shared<const RunSpec>(std::move(stable));
}

void TakeOverByScaling(const State& state, const Workload& workload,
                       Takeover& takeover) {
  SpecChange& entry = takeover.change.specs.at(workload.id);
  const std::optional<Canary>& canary = workload.canary;
  const bool stops = entry.after->instances == 0;
  if (canary && canary->phase != Canary::Phase::kPromoted) {
    const RunSpecPtr stable = ScaledLike(*canary->stable, *entry.after);
    if (stops) {
      takeover.abandoned.specs[workload.id] = {stable, entry.after};
    } else {
      entry.before = stable;
    }
    return;
  }
  const RunSpecPtr serving = StillServing(state, workload);
  if (!serving || stops) return;
  entry.before = serving;
  takeover.verify |= IsVerified(state, workload);
  if (canary) takeover.promoted[workload.id] = *canary;
}

// A rollback runs no migration, so it must not return to one that has yet to
// succeed, or to a definition that waits for it. Nor may a stopped app keep
// such a definition while the migration goes on without it.
void TakeOverMigrations(const State& state, const Change& forced,
                        Takeover& takeover) {
  for (auto& [migration, ids] : PendingMigrationsNear(state, forced)) {
    ids.push_back(migration);
    for (const std::string& id : ids) {
      if (!forced.specs.contains(id)) continue;
      const SpecChange& entry = forced.specs.at(id);
      const RunSpecPtr earlier =
          PlanOf(state, *state.FindWorkload(id)).change->specs.at(id).before;
      takeover.change.specs[id] = {earlier, entry.after};
      if (!earlier && !entry.after) takeover.change.specs.erase(id);
      if (earlier && entry.after && entry.after->instances == 0 &&
          !entry.Restarts() && !forced.specs.contains(migration)) {
        takeover.abandoned.specs[id] = {ScaledLike(*earlier, *entry.after),
                                        entry.after};
      }
    }
  }
}

bool MayJoin(const State& state, const DeploymentPlan& plan,
             const Change& forced, bool verify) {
  if (!plan.rollback_of.empty() || forced.declares_replicas ||
      forced.purpose.kind == Purpose::Kind::kRollback)
    return false;
  bool meets_revision = false;
  for (const auto& [id, entry] : forced.specs) {
    if (!entry.before || !entry.after || RunsOnce(*entry.after) ||
        !PoliciesOf(*entry.after).joins_project ||
        ConfigDiffers(*entry.before, *entry.after))
      return false;
    // With a restart that is not verified, the user ends the verification.
    if (entry.Restarts() && plan.verify && !verify) return false;
    // The stop of a whole project needs its own order, and ends the upgrade.
    if (entry.after->instances == 0 &&
        (forced.specs.size() > 1 || plan.change->specs.size() == 1))
      return false;
    const auto own = plan.change->specs.find(id);
    meets_revision |= own != plan.change->specs.end() &&
                      (!own->second.before ||
                       ConfigDiffers(*own->second.before, *entry.before));
  }
  return meets_revision &&
         PlanTakeover(state, forced, verify).abandoned.specs.empty();
}

// A rollback keeps the new number of instances, unless the upgrade itself has
// changed that number. The stable instances beside canaries always follow it.
SpecChange Extended(const Workload& workload, SpecChange upgrade,
                    const SpecChange& forced) {
  const int count = forced.after->instances;
  const bool awaits_promotion =
      workload.canary && workload.canary->phase != Canary::Phase::kPromoted;
  if (upgrade.before && count != forced.before->instances &&
      (awaits_promotion ||
       upgrade.before->instances == forced.before->instances)) {
    RunSpec earlier = *ScaledTo(upgrade.before, count);
    earlier.last_scaling_at = forced.after->version;
    upgrade.before = std::make_shared<const RunSpec>(std::move(earlier));
  }
  upgrade.after = forced.after;
  return upgrade;
}

}  // namespace

bool HasOutdatedInstances(const Workload& workload) {
  const InstanceSet& all = workload.instances;
  return all.Live(Config::kOutdated) +
             all.Count(Config::kOutdated, Availability::kInactive) +
             all.Count(Config::kOutdated, Availability::kLeaving) >
         0;
}

Takeover PlanTakeover(const State& state, const Change& forced, bool verify) {
  Takeover takeover{.change = FromStableDefinitions(state, forced),
                    .verify = verify};
  for (const auto& [id, entry] : forced.specs) {
    if (!entry.before || !entry.after) continue;
    const Workload& workload = *state.FindWorkload(id);
    if (workload.deployment_id.empty()) continue;
    if (!entry.Restarts()) {
      const Change& running = *PlanOf(state, workload).change;
      if (running.restored.contains(id))
        takeover.change.restored[id].config = running.restored.at(id).config;
      if (!TakesOverAll()) TakeOverByScaling(state, workload, takeover);
      continue;
    }
    // A rollback is not verified, so one to the superseded definition could
    // replace the only instances that work.
    const RunSpecPtr serving = StillServing(state, workload);
    if (verify && serving && PlanOf(state, workload).verify && !workload.canary)
      UpgradeFrom(serving, takeover.change);
  }
  TakeOverMigrations(state, forced, takeover);
  return takeover;
}

std::optional<Deployment> JoinedBy(const State& state,
                                   const Deployment& running,
                                   const Change& forced, bool verify) {
  if (!MayJoin(state, *running.plan, forced, verify)) return std::nullopt;
  DeploymentPlan plan = *running.plan;
  Change change = *plan.change;
  for (Step& step : plan.steps) {
    std::erase_if(step, [&](const Action& action) {
      return forced.specs.contains(action.id);
    });
  }
  Step& current = plan.steps[running.step];
  for (const auto& [id, entry] : forced.specs) {
    const auto [own, is_new] = change.specs.try_emplace(id, entry);
    if (entry.Restarts()) change.restored.erase(id);
    if (!is_new)
      own->second = Extended(*state.FindWorkload(id), own->second, entry);
    current.push_back(
        {own->second.Restarts() ? Action::Type::kRestart : Action::Type::kScale,
         id});
  }
  std::ranges::sort(current, {}, &Action::id);
  const size_t emptied =
      std::count(plan.steps.begin(), plan.steps.begin() + running.step, Step());
  std::erase(plan.steps, Step());
  plan.change = std::make_shared<const Change>(std::move(change));
  return Deployment{std::make_shared<const DeploymentPlan>(std::move(plan)),
                    running.step - emptied};
}

std::optional<Deployment> RemainderOf(const State& state,
                                      const Deployment& running,
                                      const DeploymentPlan& forced,
                                      const std::string& id) {
  DeploymentPlan plan = *running.plan;
  plan.id = id;
  plan.steps.clear();
  Change change = *plan.change;
  size_t current = 0;
  bool has_work = false;
  bool follows_forced = false;
  for (size_t i = 0; i < running.plan->steps.size(); ++i) {
    Step step;
    bool lost_work = false;
    for (const Action& action : running.plan->steps[i]) {
      const bool unfinished =
          i > running.step ||
          (i == running.step && state.FindWorkload(action.id)->deploying);
      if (forced.change->specs.contains(action.id)) {
        change.specs.erase(action.id);
        change.restored.erase(action.id);
        lost_work |= unfinished;
      } else {
        step.push_back(action);
        has_work |= unfinished;
      }
    }
    if (follows_forced && !step.empty()) plan.awaited.insert(forced.id);
    follows_forced |= lost_work;
    if (i == running.step) current = plan.steps.size();
    if (i == running.step || !step.empty())
      plan.steps.push_back(std::move(step));
  }
  if (!has_work || TakesOverAll()) return std::nullopt;
  plan.change = std::make_shared<const Change>(std::move(change));
  return Deployment{std::make_shared<const DeploymentPlan>(std::move(plan)),
                    current};
}

}  // namespace quorate::marathon
