#include "core/marathon/engine/rules/migrations.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/dependencies.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/service_policies.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// A migration that has succeeded stands for all earlier ones.
bool IsDueToRun(const Workload& workload, const RunSpecPtr& spec) {
  return spec && RunsOnce(*spec) && spec->instances > 0 &&
         spec->config > workload.completed_config;
}

// True if activating `spec` starts a configuration that does not run now.
// Both arguments may be null.
bool StartsConfiguration(const Workload* workload, const RunSpecPtr& spec) {
  return spec && spec->instances > 0 &&
         (workload == nullptr || !workload->active ||
          workload->active->instances == 0 ||
          SpecChange{workload->active, spec}.Restarts());
}

// A configuration needs the migration as it was defined at its own time, or a
// later one. Stopping the migration or rolling it back does not waive that.
// `is_new` says that `change` introduces that configuration.
bool IsOwed(const Workload& migration, const Change& change, ConfigId config,
            bool is_new = false) {
  if (const auto it = change.specs.find(migration.id);
      it != change.specs.end()) {
    const SpecChange& entry = it->second;
    if (IsDueToRun(migration, entry.after) || (entry.Restarts() && is_new))
      return false;
  }
  const auto later = migration.versions.upper_bound(config);
  if (later == migration.versions.begin()) return false;
  const RunSpec& needed = *std::prev(later)->second;
  return needed.config > migration.completed_config &&
         std::ranges::any_of(migration.versions, [&](const auto& each) {
           return IsDueToRun(migration, each.second) &&
                  !ConfigDiffers(*each.second, needed);
         });
}

absl::Status SkipsMigration(const std::string& id, const Workload& migration) {
  return InvalidField(
      "/dependencies",
      absl::StrCat(id, " depends on the one-shot app ", migration.id,
                   ", which has not succeeded; ",
                   migration.suspended
                       ? "correct it, or run it with 'mesos restart'"
                   : migration.deployment_id.empty() && migration.Wanted() == 0
                       ? "deploy the two together"
                       : "wait for it, or roll its deployment back"));
}

// Indirect dependencies count too, except for a new configuration of an app
// outside a project, whose releases need not have to do with theirs.
absl::Status CheckStartedDefinitions(const State& state, const Change& change) {
  const Catalog& catalog = state.catalog;
  const Overlay next(catalog, change);
  std::set<std::tuple<std::string, ConfigId, bool>> checked;
  for (const auto& [id, entry] : change.specs) {
    if (!StartsConfiguration(state.FindWorkload(id), entry.after)) continue;
    const ConfigId config = entry.after->config;
    const bool is_new = change.Introduces(id);
    const bool only_direct =
        is_new && !PoliciesOf(*entry.after).awaits_indirect_migrations;
    std::vector<std::string> ids =
        PrerequisitesOf(catalog, change, *entry.after);
    for (size_t i = 0; i < ids.size(); ++i) {
      if (!checked.emplace(ids[i], config, only_direct).second) continue;
      const RunSpecPtr named = next.FindSpec(ids[i]);
      for (const RunSpecPtr& spec :
           named ? std::vector{named} : next.SpecsBelow(ids[i])) {
        const Workload* needed = state.FindWorkload(spec->id);
        if (needed != nullptr && RunsOnce(*spec) &&
            IsOwed(*needed, change, config, is_new))
          return SkipsMigration(id, *needed);
        if (!only_direct)
          std::ranges::move(PrerequisitesOf(catalog, change, *spec),
                            std::back_inserter(ids));
      }
    }
  }
  return absl::OkStatus();
}

// A migration's workload is the only record that a stopped service still needs
// it, so the migration cannot be removed on its own.
absl::Status CheckRemovedMigrations(const State& state, const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    if (entry.after || !RunsOnce(*entry.before) ||
        !PoliciesOf(*entry.before).stays_while_owed)
      continue;
    for (const RunSpecPtr& spec :
         Overlay(state.catalog, change).SpecsBelow(ParentId(id))) {
      if (spec->instances > 0 ||
          std::ranges::count(spec->dependencies, id) == 0 ||
          !IsOwed(*state.FindWorkload(id), {}, spec->config))
        continue;
      return InvalidField(
          "/dependencies",
          absl::StrCat(spec->id, " would later start without the one-shot app ",
                       id,
                       ", which has not succeeded; roll the project back, or "
                       "first remove the dependency"));
    }
  }
  return absl::OkStatus();
}

// True if `change` would let `waiting` go on without `migration`.
bool PartsFromMigration(const Change& change, const Workload& waiting,
                        const Workload& migration) {
  const auto run = change.specs.find(migration.id);
  const bool ends_run = run != change.specs.end();
  if (ends_run && IsDueToRun(migration, run->second.after)) return false;
  if (!change.specs.contains(waiting.id)) return ends_run;
  const auto& [before, after] = change.specs.at(waiting.id);
  if (!after || before->dependencies != after->dependencies) return false;
  if (ends_run) return after->instances > 0 && !ConfigDiffers(*before, *after);
  // PlanTakeover withdraws an upgrade that is stopped.
  return after->instances > 0 || !waiting.active;
}

}  // namespace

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

PendingMigrations PendingMigrationsOf(const State& state,
                                      const DeploymentPlan& plan) {
  PendingMigrations pending;
  const auto add = [&](const DeploymentPlan& owner) {
    for (const auto& [id, entry] : owner.change->specs) {
      if (IsDueToRun(*state.FindWorkload(id), entry.after)) pending[id];
    }
  };
  if (!plan.rollback_of.empty()) return pending;
  add(plan);
  for (const std::string& id : plan.awaited) {
    if (state.deployments.contains(id)) add(*state.deployments.at(id).plan);
  }
  std::vector<std::string> unstarted;
  for (const auto& [id, entry] : plan.change->specs) {
    if (StartsConfiguration(state.FindWorkload(id), entry.after))
      unstarted.push_back(id);
  }
  for (auto& [id, waiting] : pending)
    waiting = DependantsAmong(state.catalog, unstarted, id);
  return pending;
}

PendingMigrations PendingMigrationsNear(const State& state,
                                        const Change& change) {
  std::set<std::string> locks;
  for (const auto& [id, entry] : change.specs) {
    const Workload* workload = state.FindWorkload(id);
    if (workload != nullptr && !workload->deployment_id.empty())
      locks.insert(workload->deployment_id);
  }
  PendingMigrations all;
  if (locks.empty()) return all;
  const auto is_lock = [&](const auto& id) { return locks.contains(id); };
  for (const auto& [id, running] : state.deployments) {
    if (!is_lock(id) && std::ranges::none_of(running.plan->awaited, is_lock))
      continue;
    for (const auto& [migration, ids] :
         PendingMigrationsOf(state, *running.plan))
      std::ranges::copy(ids, std::back_inserter(all[migration]));
  }
  return all;
}

Change WaitingDefinitions(const State& state, const DeploymentPlan& plan) {
  Change waiting;
  for (const auto& [migration, ids] : PendingMigrationsOf(state, plan)) {
    for (const std::string& id : ids)
      waiting.specs[id] = plan.change->specs.at(id);
  }
  return waiting;
}

absl::Status CheckStepsHaveRun(const State& state, const Change& change) {
  RETURN_IF_ERROR(CheckStartedDefinitions(state, change));
  RETURN_IF_ERROR(CheckRemovedMigrations(state, change));
  for (const auto& [step, ids] : PendingMigrationsNear(state, change)) {
    const Workload& migration = *state.FindWorkload(step);
    for (const std::string& id : ids) {
      if (PartsFromMigration(change, *state.FindWorkload(id), migration))
        return SkipsMigration(id, migration);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckReversible(const State& state, const DeploymentPlan& plan) {
  if (plan.rollback_of.empty()) return absl::OkStatus();
  const Change reversal = Inverse(*plan.change);
  const Overlay next(state.catalog, reversal);
  const auto refuse = [](const auto&... effect) {
    return client::Because("skipped-migration",
                           absl::FailedPreconditionError(absl::StrCat(
                               "Undoing this rollback would ", effect...,
                               "; deploy the definitions again instead")));
  };
  for (const auto& [id, entry] : reversal.specs) {
    if (!entry.after) continue;
    if (IsDueToRun(*state.FindWorkload(id), entry.after))
      return refuse("skip the one-shot app ", id);
    // If a forced change had split the deployment, another rollback has removed
    // the migration, and with it the record that it was one.
    for (const std::string& needed : entry.after->dependencies) {
      if (!next.FindSpec(needed) && next.FindGroup(needed) == nullptr &&
          (!entry.before ||
           std::ranges::count(entry.before->dependencies, needed) == 0))
        return refuse("start ", id, " without ", needed);
    }
  }
  return CheckStartedDefinitions(state, reversal);
}

}  // namespace quorate::marathon
