#include "core/definitions/catalog/edits.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/draft.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

absl::Status Missing(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("App '", id, "' does not exist"));
}

void RemoveCreated(const Change& done, Draft& draft) {
  for (const auto& [id, entry] : done.specs) {
    if (!entry.before) draft.RemoveSpec(id);
  }
  // Children sort after their parents.
  for (const auto& [id, entry] : std::views::reverse(done.groups)) {
    if (!entry.before && draft.view().FindGroup(id) != nullptr &&
        draft.view().SpecsBelow(id).empty() &&
        draft.view().GroupsBelow(id).empty()) {
      draft.RemoveGroup(id);
    }
  }
}

// A group that `done` only gave a new version may have been edited since.
bool ChangedSettings(const GroupChange& entry) {
  return !entry.after ||
         entry.before->dependencies != entry.after->dependencies ||
         entry.before->enforce_role != entry.after->enforce_role;
}

// Restoring this definition adds no dependency, and so closes no cycle.
RunSpecPtr WithoutRemovedDependencies(const SpecChange& entry) {
  if (!entry.before) return nullptr;
  RunSpec spec = *entry.before;
  std::erase_if(spec.dependencies, [&](const std::string& id) {
    return std::ranges::count(entry.after->dependencies, id) == 0;
  });
  return std::make_shared<const RunSpec>(std::move(spec));
}

}  // namespace

absl::StatusOr<Change> Scale(const Catalog& catalog,
                             const std::map<std::string, int>& instances,
                             Version version) {
  Draft draft(catalog, version);
  for (const auto& [id, count] : instances) {
    const RunSpecPtr stored = catalog.FindSpec(id);
    if (!stored) return Missing(id);
    RunSpec spec = *stored;
    spec.instances = count;
    RETURN_IF_ERROR(draft.Restore(std::move(spec)));
  }
  return std::move(draft).Finish();
}

absl::StatusOr<Change> Restart(const Catalog& catalog, const std::string& id,
                               Version version) {
  const RunSpecPtr stored = catalog.FindSpec(id);
  if (!stored) return Missing(id);
  RunSpec spec = *stored;
  spec.config = version;
  Draft draft(catalog, version);
  RETURN_IF_ERROR(draft.Restore(std::move(spec)));
  return std::move(draft).Finish();
}

absl::StatusOr<Change> Remove(const Catalog& catalog, const std::string& id,
                              Version version) {
  if (!catalog.FindSpec(id)) return Missing(id);
  Draft draft(catalog, version);
  draft.RemoveSpec(id);
  return std::move(draft).Finish();
}

absl::StatusOr<Change> Revert(const Catalog& catalog, const Change& done,
                              Version version,
                              const RevisionLookup& revision_of) {
  Draft draft(catalog, version);
  RemoveCreated(done, draft);
  absl::Status status;
  for (const auto& [id, entry] : done.groups) {
    if (entry.before && ChangedSettings(entry) && status.ok()) {
      status = draft.PutGroup(*entry.before);
    }
  }
  for (const auto& [id, entry] : done.specs) {
    if (entry.before && status.ok()) status = draft.Restore(*entry.before);
  }
  RETURN_IF_ERROR(status);
  ASSIGN_OR_RETURN(Change change, std::move(draft).Finish());
  change.purpose.kind = Purpose::Kind::kUndo;
  for (const auto& [id, entry] : done.specs) {
    if (!entry.before || !change.specs.contains(id)) continue;
    RestoreConfig(*entry.before, change);
    if (revision_of) change.restored[id].revision = revision_of(*entry.before);
  }
  return change;
}

RevertiblePart FindRevertiblePart(const Catalog& catalog, const Change& done,
                                  Version version) {
  RevertiblePart part;
  Change removed;
  Change updated;
  for (const auto& [id, entry] : done.specs) {
    (entry.after ? updated : removed).specs[id] = entry;
    if (entry.after)
      part.change.specs[id] = {WithoutRemovedDependencies(entry), entry.after};
  }
  const auto add = [&](Change more, const char* name) {
    more.specs.insert(part.change.specs.begin(), part.change.specs.end());
    more.groups.insert(part.change.groups.begin(), part.change.groups.end());
    if (Revert(catalog, more, version).ok()) {
      part.change = std::move(more);
    } else {
      part.lost.emplace_back(name);
    }
  };
  add(std::move(removed), "the removed apps and pods");
  add({.groups = done.groups}, "the settings of groups");
  add(std::move(updated), "the removed dependencies");
  return part;
}

RunSpecPtr ScaledTo(const RunSpecPtr& spec, int instances) {
  if (IsSingleInstance(*spec) || RunsOnEveryAgent(*spec) ||
      (HasExclusiveVolume(*spec) && !HasReplicaVolumes(*spec) &&
       !MayReplicateVolumes(*spec)))
    instances = std::min(instances, 1);
  if (spec->instances == instances) return spec;
  auto scaled = std::make_shared<RunSpec>(*spec);
  scaled->instances = instances;
  return scaled;
}

}  // namespace quorate::marathon
