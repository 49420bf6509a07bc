#include "core/marathon/engine/deployments/rollback_scope.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/rules/first_starts.h"
#include "core/marathon/engine/rules/migrations.h"

namespace quorate::marathon {
namespace {

// The storage whose format a program may change. Two versions write to a shared
// volume at once in every upgrade, so they must agree on its format anyway.
std::set<std::string> StorageOwnedBy(const RunSpecPtr& spec) {
  std::set<std::string> all;
  if (!spec || RunsOnce(*spec)) return all;
  for (const VolumeSpec& volume : VolumesOf(*spec)) {
    if (IsExclusive(volume)) {
      all.insert("volume " + FullName(*spec, *volume.external));
    } else if (volume.persistent) {
      all.insert("reservations " + spec->id);
    } else if (volume.host_path.starts_with('/') && !volume.read_only) {
      all.insert(volume.host_path);
    }
  }
  return all;
}

std::vector<std::string> ImageNamesOf(const RunSpec& spec) {
  std::vector<std::string> names;
  if (spec.pod()) {
    for (const PodContainer& container : spec.pod()->containers) {
      if (container.image) names.push_back(container.image->name);
    }
  } else if (spec.app()->container && spec.app()->container->image) {
    names.push_back(spec.app()->container->image->name);
  }
  return names;
}

// A tag may have moved, and two tags may name one image.
bool RunSameImages(const RunSpec& a, const RunSpec& b) {
  const std::string first = ResolvedImageOf(a).value_or(ResolvedImage()).digest;
  const std::string second =
      ResolvedImageOf(b).value_or(ResolvedImage()).digest;
  return first.empty() || second.empty() ? ImageNamesOf(a) == ImageNamesOf(b)
                                         : first == second;
}

// The entry of `change` from whose image `entry` takes storage over with
// another image. It is `entry` itself, unless the service was renamed.
const SpecChange* FormerWriterOf(const Change& change,
                                 const SpecChange& entry) {
  const std::set<std::string> had = StorageOwnedBy(entry.before);
  for (const std::string& storage : StorageOwnedBy(entry.after)) {
    if (had.contains(storage)) {
      if (!RunSameImages(*entry.before, *entry.after)) return &entry;
      continue;
    }
    for (const auto& [id, other] : change.specs) {
      if (StorageOwnedBy(other.before).contains(storage) &&
          !StorageOwnedBy(other.after).contains(storage) &&
          !RunSameImages(*other.before, *entry.after))
        return &other;
    }
  }
  return nullptr;
}

// `spec` is null for a removal.
bool IsActivated(const Workload& workload, const RunSpecPtr& spec) {
  return spec && workload.active ? !SpecChange{workload.active, spec}.Restarts()
                                 : spec == workload.active;
}

// The usual cause of a new image's own failure is that it rejects the data, so
// the culprit must have been ready. Another service counts as soon as its turn
// has come, because it goes on to start the new image until a rollback reaches
// it.
bool MayHaveConverted(const State& state, const SpecChange& entry,
                      bool is_culprit) {
  const Workload& workload = *state.FindWorkload(entry.after->id);
  if (!IsActivated(workload, entry.after) ||
      state.revisions.at(workload.id).current().ran == 0)
    return false;
  return !workload.deploying || !is_culprit ||
         workload.instances.Count(Config::kCurrent, Availability::kAvailable) >
             0;
}

// An upgrade reaches dependencies first, so an old service must work with new
// dependencies, but a new one need not work with old ones.
std::set<std::string> DependenciesIn(const State& state, const Change& change,
                                     const RunSpecPtr& root) {
  std::set<std::string> seen;
  for (std::vector<RunSpecPtr> open = {root}; !open.empty();) {
    const RunSpecPtr spec = std::move(open.back());
    open.pop_back();
    for (const std::string& id : PrerequisitesOf(state.catalog, {}, *spec)) {
      const RunSpecPtr named = state.catalog.FindSpec(id);
      for (const RunSpecPtr& each :
           named ? std::vector{named} : state.catalog.SpecsBelow(id)) {
        if (seen.insert(each->id).second) open.push_back(each);
      }
    }
  }
  std::erase_if(seen, [&](const std::string& id) {
    return !change.specs.contains(id) ||
           !IsActivated(*state.FindWorkload(id), change.specs.at(id).after);
  });
  return seen;
}

void KeepNewImages(const State& state, const Change& change,
                   const std::string& culprit, RollbackScope& scope) {
  for (const auto& [id, entry] : change.specs) {
    const SpecChange* former = FormerWriterOf(change, entry);
    if (former == nullptr || !MayHaveConverted(state, entry, id == culprit))
      continue;
    std::set<std::string> others = DependenciesIn(state, change, entry.after);
    others.erase(culprit);
    if (former != &entry) {
      // The storage must not get two writers.
      const std::string& other = former->before->id;
      if (other == culprit ||
          !IsActivated(*state.FindWorkload(other), former->after))
        continue;
      others.insert(other);
    }
    absl::StrAppend(&scope.remarks, "; ", id,
                    " stays on its new image, which may have converted its "
                    "data",
                    others.empty() ? "" : ", and so do the changes of ",
                    absl::StrJoin(others, ", "));
    others.insert(id);
    for (const std::string& each : others) scope.undone.specs.erase(each);
    scope.continued.merge(others);
  }
  scope.continued.erase(culprit);
}

void SpareFirstStarts(const State& state, const Change& change, Version next,
                      RollbackScope& scope) {
  for (const std::string& spared : ServicesToSpare(state, change)) {
    Change rest = scope.undone;
    if (rest.specs.erase(spared) == 0 ||
        !Revert(state.catalog, rest, next).ok())
      continue;
    scope.undone = std::move(rest);
    absl::StrAppend(&scope.remarks, "; ", spared,
                    " has new data, and keeps running");
  }
}

// The id of a migration that `change` has begun to run, or "".
std::string BegunMigrationOf(const State& state, const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    if (entry.after && RunsOnce(*entry.after) && !IsScheduled(*entry.after) &&
        (!entry.before || entry.Restarts()) &&
        IsActivated(*state.FindWorkload(id), entry.after))
      return id;
  }
  return "";
}

// True if `change` starts a stopped service, and touches no running one.
bool EndsStop(const Change& change) {
  bool starts = false;
  for (const auto& [id, entry] : change.specs) {
    if (!entry.before) continue;
    if (entry.before->instances > 0) return false;
    starts |= entry.after && entry.after->instances > 0;
  }
  return starts;
}

// A deployment into a stopped project is also meant to end the stop, which the
// earlier revisions can do. But the reason for the stop may have been a
// migration that they do not tolerate.
void StartEarlierRevisions(const State& state, const Change& change,
                           RollbackScope& scope) {
  if (!EndsStop(change)) return;
  const std::string migration = BegunMigrationOf(state, change);
  for (auto& [id, entry] : scope.undone.specs) {
    if (!entry.before || (entry.after && entry.after->instances == 0) ||
        !PoliciesOf(*entry.before).joins_project ||
        !RevisionHasWorked(state, *entry.before))
      continue;
    if (!migration.empty()) {
      absl::StrAppend(&scope.remarks,
                      "; the earlier version stays stopped, because ",
                      migration, " may have changed its data");
      return;
    }
    const RevisionTree& tree = state.revisions.at(id);
    entry.before = ScaledTo(
        entry.before,
        InstancesAfterRollback(tree, tree.RevisionAt(entry.before->version),
                               tree.instances));
    scope.started.insert(id);
  }
}

}  // namespace

std::vector<std::string> IdsWithNewData(const State& state,
                                        const Change& change) {
  std::vector<std::string> ids;
  for (const auto& [id, spec] : change.specs) {
    if (!spec.after || !HasPersistentVolumes(*spec.after) ||
        !IsActivated(*state.FindWorkload(id), spec.after))
      continue;
    const bool existed =
        spec.before && HasPersistentVolumes(*spec.before) &&
        VolumeLayout(*spec.before) == VolumeLayout(*spec.after);
    if (!existed &&
        std::ranges::any_of(state.ReservationsOf(id), &Reservation::has_data)) {
      ids.push_back(id);
    }
  }
  return ids;
}

RollbackScope ScopeOfFailure(const State& state, const Change& change,
                             const std::string& culprit, Version next) {
  RollbackScope scope = {change};
  const std::vector<std::string> kept = IdsWithNewData(state, change);
  for (const std::string& id : kept) scope.undone.specs.erase(id);
  if (!kept.empty()) {
    scope.remarks = absl::StrCat(
        "; these have data in new persistent volumes, and stay until they are "
        "deployed again or deleted: ",
        absl::StrJoin(kept, ", "));
  }
  KeepNewImages(state, change, culprit, scope);
  SpareFirstStarts(state, change, next, scope);
  StartEarlierRevisions(state, change, scope);
  return scope;
}

std::map<std::string, std::string> DowngradesOf(const State& state,
                                                const Change& rollback) {
  std::map<std::string, std::string> clauses;
  for (const auto& [id, entry] : rollback.specs) {
    const SpecChange* present = FormerWriterOf(rollback, entry);
    if (present == nullptr ||
        !IsActivated(*state.FindWorkload(present->before->id), present->before))
      continue;
    clauses[id] =
        "It returns to an earlier image, which may be unable to read the data "
        "that the present one has written";
  }
  return clauses;
}

bool CrashesOnNewerData(const State& state, const DeploymentPlan& rollback,
                        const Workload& workload) {
  const SpecChange& entry = rollback.change->specs.at(workload.id);
  const std::optional<TaskFailure>& last = workload.last_failure;
  // The return to the newer image is a rollback too, and must be the last.
  return workload.deploying && entry.Restarts() && last &&
         last->version == entry.after->version &&
         last->condition == Condition::kFailed &&
         rollback.change->GoesBack(workload.id) &&
         FormerWriterOf(*rollback.change, entry) == &entry &&
         RevisionHasWorked(state, *entry.before) &&
         !MayLackNeighbour(state, workload);
}

}  // namespace quorate::marathon
