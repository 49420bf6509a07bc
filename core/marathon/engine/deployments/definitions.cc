#include "core/marathon/engine/deployments/definitions.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/definitions/catalog/edits.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/placement/launch_queue.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/modes.h"

namespace quorate::marathon {
namespace {

// The apps and pods of the teams that exceed their part of a history that is
// too large.
std::set<std::string> IdsWithFullHistory(const Context& context) {
  const State& state = context.state;
  const size_t limit = 2 * context.options.max_definition_bytes;
  if (state.sizes.history() <= limit || !context.options.party_of) return {};
  struct History {
    std::set<std::string> ids;
    size_t bytes = 0;
  };
  std::map<budget::Party, History> teams;
  for (const auto& [id, workload] : state.workloads) {
    const budget::Party party = context.options.party_of(id);
    if (party.kind == budget::Party::Kind::kEveryone) return {};
    if (party.kind != budget::Party::Kind::kTeam) continue;
    History& history = teams[party];
    history.ids.insert(id);
    history.bytes += workload.versions.size() * state.sizes.OfSpec(id);
  }
  std::set<std::string> ids;
  for (auto& [party, history] : teams) {
    if (history.bytes > limit / party.teams) ids.merge(history.ids);
  }
  return ids;
}

// A full history stops growing but does not shrink: the newest version takes
// the room of the oldest ones. The version that a rollback needs always stays.
size_t VersionsInSameRoom(const Workload& workload) {
  constexpr size_t kSmallEditBytes = 256;
  const size_t needed = SizeOf(*workload.versions.rbegin()->second);
  size_t kept = workload.versions.size();
  size_t freed = kSmallEditBytes;
  for (auto it = workload.versions.begin(); kept > 2 && freed < needed; ++it) {
    freed += SizeOf(*it->second);
    --kept;
  }
  return kept;
}

// The changes also hold the definitions that were deleted.
void RecordChange(Context& context, const ChangePtr& change, size_t size) {
  State& state = context.state;
  state.changes.push_back(change);
  state.change_sizes[change->version] = size;
  context.journal.Save(*change);
  size_t earlier = 0;
  for (const auto& [version, bytes] : state.change_sizes) earlier += bytes;
  earlier -= size;
  while (state.changes.size() > context.options.max_versions ||
         earlier > context.options.max_definition_bytes / 2) {
    const Change& oldest = *state.changes.front();
    if (const auto known = state.change_sizes.extract(oldest.version))
      earlier -= std::min(earlier, known.mapped());
    context.journal.Delete(oldest);
    state.changes.pop_front();
  }
}

// Those of the head and of the next targets of rollbacks, `count` in all.
std::set<Version> DefinitionsOfRevisions(const State& state,
                                         const std::string& id, size_t count) {
  if (!state.revisions.contains(id)) return {};
  const RevisionTree& tree = state.revisions.at(id);
  std::set<Version> versions = {tree.current().definition};
  for (const RevisionId each : RollbackTargetsOf(tree)) {
    if (versions.size() < count) versions.insert(tree.all.at(each).definition);
  }
  return versions;
}

void DropOldVersions(Context& context, Workload& workload, bool is_full) {
  size_t kept = context.options.max_versions;
  if (is_full) kept = std::min(kept, VersionsInSameRoom(workload));
  if (workload.versions.size() <= kept) return;
  // Scaling makes versions too, which must not displace the revisions.
  constexpr size_t kKeptRevisions = 10;
  const std::set<Version> of_revisions = DefinitionsOfRevisions(
      context.state, workload.id, is_full ? 2 : std::min(kept, kKeptRevisions));
  std::set<Version> in_use;
  if (workload.active) in_use.insert(workload.active->version);
  for (const auto& [id, instance] : workload.instances.all()) {
    in_use.insert(instance.spec->version);
  }
  size_t old = workload.versions.size() - kept;
  const auto newest = std::prev(workload.versions.end());
  for (auto it = workload.versions.begin(); old > 0 && it != newest;) {
    // A later version goes instead of a revision's, or else a full history
    // would grow with each restart.
    const bool is_revision = of_revisions.contains(it->first);
    if (!is_revision || in_use.contains(it->first)) --old;
    if (is_revision || in_use.contains(it->first)) {
      ++it;
      continue;
    }
    context.journal.Delete(*it->second);
    it = workload.versions.erase(it);
  }
  context.state.sizes.SetVersions(workload.id, workload.versions);
}

void EmitHealthChecks(Context& context, Event::Type type,
                      const RunSpecPtr& spec) {
  if (!spec || !spec->app()) return;
  for (size_t i = 0; i < spec->app()->health_checks.size(); ++i) {
    context.Emit({.type = type, .spec = spec, .check = i});
  }
}

}  // namespace

void MeasureDefinitions(State& state) {
  for (const auto& [id, workload] : state.workloads) {
    state.sizes.SetVersions(id, workload.versions);
  }
  for (const auto& [id, group] : state.catalog.groups()) {
    state.sizes.SetGroup(id, SizeOf(group));
  }
}

absl::StatusOr<Change> Undo(const State& state, const Change& done,
                            Version version) {
  return Revert(state.catalog, done, version,
                std::bind_front(RevisionOf, std::cref(state.revisions)));
}

void ApplyChange(Context& context, const ChangePtr& change) {
  if (change->specs.empty() && change->groups.empty()) return;
  State& state = context.state;
  state.catalog.Apply(*change);
  context.on_change(*change);
  const std::set<std::string> full = IdsWithFullHistory(context);
  size_t size = 0;
  for (const auto& [id, group] : change->groups) {
    state.sizes.SetGroup(id, group.after ? SizeOf(*group.after) : 0);
    if (group.before) size += SizeOf(*group.before);
    if (group.after) {
      context.journal.Save(*group.after);
    } else if (group.before) {
      context.journal.Delete(*group.before);
    }
  }
  for (const auto& [id, spec] : change->specs) {
    Workload& workload = state.WorkloadFor(id);
    size += state.sizes.OfSpec(id);
    if (spec.after) {
      if (!spec.before && !workload.active &&
          PoliciesOf(*spec.after).records_creation) {
        workload.created_at = change->version;
        workload.restarts_as_written = true;
      }
      workload.versions[spec.after->version] = spec.after;
      context.journal.Save(*spec.after);
      state.sizes.SetVersions(id, workload.versions);
      DropOldVersions(context, workload, full.contains(id));
    }
    context.Save(workload);
  }
  RecordChange(context, change, size);
}

void Activate(Context& context, Workload& workload, const RunSpecPtr& spec) {
  const RunSpecPtr old = workload.active;
  if (old == spec || (old && spec && old->version == spec->version)) return;
  if (!old || !spec || old->config != spec->config) {
    EmitHealthChecks(context, Event::Type::kRemoveHealthCheck, old);
    EmitHealthChecks(context, Event::Type::kAddHealthCheck, spec);
    ResetPlacement(workload);
  }
  SwitchModeState(workload, spec, IsBeingRolledBack(context.state, workload));
  workload.active = spec;
  workload.instances.SetCurrent(spec);
  ServiceWatch* const services = context.services;
  if (services != nullptr) services->OnActivated(workload, old);
  if (spec && PoliciesOf(*spec).adopts_settings &&
      (services == nullptr || !services->KeepsOldRoutes(workload)))
    ReconfigureInstances(context, workload);
  Resume(context, workload);
}

client::Causes CausesOf(const Workload& workload, ServiceCause cause) {
  const bool lacks_balancer = cause == ServiceCause::kBalancersSilent ||
                              cause == ServiceCause::kBalancersLoading ||
                              cause == ServiceCause::kBalancersProbing;
  return {!workload.rejection_code.empty() ? workload.rejection_code
          : lacks_balancer                 ? client::kUnconfirmedCode
                                           : client::kInstanceFailedCode,
          "app=" + workload.id};
}

void ForgetWorkload(Context& context, const Workload& workload) {
  State& state = context.state;
  context.journal.Delete(workload);
  state.sizes.SetVersions(workload.id, {});
  state.workloads.erase(state.workloads.find(workload.id));
}

}  // namespace quorate::marathon
