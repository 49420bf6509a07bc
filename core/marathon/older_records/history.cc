#include "core/marathon/older_records/history.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/replacement.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/records/project.pb.h"
#include "core/marathon/projects/records/project_codec.h"

namespace quorate::marathon {
namespace {

constexpr char kTranslationOf32[] = "3.2";
constexpr char kTranslationOf33[] = "3.3";

// Completes a record of 3.3 or earlier. Only the command of 3.3 sent files, and
// it may have left out services that `earlier`, which may be null, has too.
void AddMissingOrigins(const ProjectVersion* earlier, ProjectVersion& version) {
  for (const auto& [id, spec] : version.services) {
    if (version.origins.contains(id)) continue;
    ServiceOrigin origin = {.translation = kTranslationOf33,
                            .features = FeaturesOf(*spec, spec->instances)};
    if ((version.source.differs || version.source.files.empty()) &&
        earlier != nullptr && earlier->origins.contains(id) &&
        !NeedsNewInstances(*earlier->services.at(id), *spec)) {
      origin = earlier->origins.at(id);
    } else if (version.source.files.empty()) {
      origin = {.translation = kTranslationOf32};
    }
    version.origins[id] = std::move(origin);
  }
}

// The services as they would be if the running upgrades were rolled back.
Catalog::Specs ServicesBeforeDeployments(const State& state,
                                         const std::string& project) {
  Catalog::Specs services = ServicesOf(state.catalog, project);
  for (const std::string& running : DeploymentsOf(state, project)) {
    const DeploymentPlan& plan = *state.deployments.at(running).plan;
    if (!plan.rollback_of.empty()) continue;
    for (const auto& [id, entry] : plan.change->specs) {
      services.erase(id);
      if (ProjectOf(entry.before) == project) services[id] = entry.before;
    }
  }
  return services;
}

// Release 3.1 stores no projects. A project in its first deployments has no
// version either, but a record.
void AddFirstVersion(const State& state, const std::string& id,
                     io::WallTime now, Project& project) {
  ProjectVersion version = {.time = now,
                            .services = ServicesBeforeDeployments(state, id),
                            .source = {.differs = true}};
  if (HasNoInstances(version.services)) return;
  version.origins = project.OriginsOf(version.services);
  for (const auto& [service, spec] : version.services) {
    version.bytes += SizeOf(*spec);
    // 3.1 had the faults of 3.2's translation too.
    version.origins.at(service).translation = kTranslationOf32;
  }
  project.versions[project.current = 1] = std::move(version);
}

// Releases before 3.5 listed the definitions whose deployment had failed in the
// record of their project.
bool IsListedAsUnfinished(const store::State& stored, const RunSpecPtr& spec) {
  const auto found = stored.find(ProjectKey(ProjectOf(spec)));
  records::Project record;
  if (found == stored.end() || !record.ParseFromString(found->second))
    return false;
  return std::ranges::count(
             record.unfinished(),
             absl::StrCat(spec->id, "@", FormatTimestamp(spec->config))) > 0;
}

// The kept definition that `current` replaced when it was first deployed, or
// null. A rollback restores `config`, so the versions between
// two equal ones with the same such time were undone. So were those with a
// later time.
RunSpecPtr ReplacedDefinition(const Workload& workload,
                              const RunSpec& current) {
  Version config = current.config;
  RunSpecPtr target;
  for (const auto& [version, spec] : std::views::reverse(workload.versions)) {
    if (spec->config > config) continue;
    if (spec->body.index() != current.body.index() ||
        (target && version < config))
      break;
    if (ConfigDiffers(*spec, current)) {
      if (!target) target = spec;
    } else if (!target || spec->config == config) {
      target = nullptr;
      config = spec->config;
    }
  }
  return target;
}

// Whether a definition is known to be part of no version that has worked and
// that no rollback of the project has left. Nothing is known of the time before
// the oldest version that is kept.
bool IsInNoGoodVersion(const Workload& workload, const RunSpec& spec,
                       const Project& project) {
  if (project.versions.empty()) return false;
  const auto& [first, oldest] = *project.versions.begin();
  const bool knows_all = first == 1 && workload.created_at;
  const bool is_older = oldest.services.contains(spec.id) &&
                        spec.version < oldest.services.at(spec.id)->version;
  return (knows_all || !is_older) &&
         std::ranges::none_of(project.versions, [&](const auto& each) {
           const auto& [number, version] = each;
           const bool is_left = project.current > 0 && number > project.current;
           return !version.interrupted && !is_left &&
                  version.services.contains(spec.id) &&
                  !ConfigDiffers(*version.services.at(spec.id), spec);
         });
}

RunSpecPtr PreviousDefinition(const Workload& workload, const Project& project,
                              const RunSpec& spec) {
  RunSpecPtr target = ReplacedDefinition(workload, spec);
  // A file may have returned to the present definition after a failure.
  for (size_t left = workload.versions.size(); target && left > 0; --left) {
    if (ConfigDiffers(*target, spec) &&
        !IsInNoGoodVersion(workload, *target, project))
      return target->version < spec.version ? target : nullptr;
    target = ReplacedDefinition(workload, *target);
  }
  return nullptr;
}

// Adds to the tree of one app or pod what its records imply.
class TreeCompleter {
 public:
  TreeCompleter(const Workload* workload, const Project& project,
                const std::string& id, RevisionTree& tree)
      : workload_(workload), project_(project), tree_(tree) {
    for (const auto& [number, version] : project.versions) {
      if (version.revisions.contains(id) &&
          tree.all.contains(version.revisions.at(id)))
        definitions_[version.revisions.at(id)] = version.services.at(id);
    }
    for (const auto& [revision, each] : tree.all) {
      if (workload != nullptr && workload->versions.contains(each.definition))
        definitions_[revision] = workload->versions.at(each.definition);
    }
  }

  // Makes the catalog's definition the head.
  void AddLineage(const RunSpecPtr& current, bool is_unfinished);
  // The revision of a definition in a version. If rollbacks of the project lead
  // to that version, it is in the lineage of `later`. Otherwise that is none.
  RevisionId Adopt(const RunSpecPtr& spec, bool has_worked,
                   std::optional<RevisionId> later);
  // The current version of an idle project has the catalog's definition.
  RevisionId AdoptAsHead(const RunSpecPtr& spec, bool has_worked);
  // Gives the revisions that no version has the replicas of a neighbour.
  void Finish();

 private:
  RevisionId Add(const RunSpecPtr& spec, bool has_worked);
  RevisionId RecordedRevisionOf(const RunSpec& spec) const;
  // The kept revision that is nearest in time, among the equal ones that
  // `fits`.
  RevisionId NearestEqual(
      const RunSpec& spec,
      const std::function<bool(RevisionId)>& fits = nullptr) const;

  const Workload* const workload_;  // Null for a deleted service.
  const Project& project_;
  RevisionTree& tree_;
  std::map<RevisionId, RunSpecPtr> definitions_;
  std::set<RevisionId> unsized_;  // Their `replicas` are not known yet.
};

RevisionId TreeCompleter::Add(const RunSpecPtr& spec, bool has_worked) {
  RevisionId id = spec->version;
  while (tree_.all.contains(id)) id -= std::chrono::nanoseconds(1);
  const RevisionId equal = NearestEqual(*spec);
  tree_.all[id] = {
      .outcome =
          has_worked ? Revision::Outcome::kWorked : Revision::Outcome::kFailed,
      .content = equal == kNoRevision ? id : tree_.all.at(equal).content,
      .definition = spec->version,
      .replicas = spec->instances,
      .ran = spec->instances};
  definitions_[id] = spec;
  return id;
}

// Scaling and rollbacks keep the time of a configuration.
RevisionId TreeCompleter::RecordedRevisionOf(const RunSpec& spec) const {
  for (const auto& [version, each] : std::views::reverse(workload_->versions)) {
    if (version <= tree_.latest && each->config == spec.config &&
        !ConfigDiffers(*each, spec))
      return tree_.RevisionAt(version);
  }
  return kNoRevision;
}

RevisionId TreeCompleter::NearestEqual(
    const RunSpec& spec, const std::function<bool(RevisionId)>& fits) const {
  RevisionId nearest = kNoRevision;
  for (const auto& [id, each] : definitions_) {
    if ((fits == nullptr || fits(id)) &&
        (nearest == kNoRevision ||
         std::chrono::abs(id - spec.version) <
             std::chrono::abs(nearest - spec.version)) &&
        !ConfigDiffers(*each, spec))
      nearest = id;
  }
  return nearest;
}

void TreeCompleter::AddLineage(const RunSpecPtr& current, bool is_unfinished) {
  RevisionId* link = &tree_.head;
  // Each step compares all kept definitions, so a large cluster needs a bound.
  constexpr size_t kMaxInferredRevisions = 12;
  for (RunSpecPtr spec = current;
       spec && unsized_.size() < kMaxInferredRevisions;
       spec = PreviousDefinition(*workload_, project_, *spec)) {
    *link = RecordedRevisionOf(*spec);
    if (*link != kNoRevision) break;
    unsized_.insert(*link = Add(spec, /*has_worked=*/true));
    link = &tree_.all.at(*link).parent;
  }
  Revision& head = tree_.all.at(tree_.head);
  if (unsized_.contains(tree_.head) &&
      (workload_->service_record.unproven || is_unfinished))
    head.outcome = Revision::Outcome::kPending;
  tree_.is_returning = false;
  for (const auto& [key, each] : workload_->instances.all())
    tree_.is_returning |= each.spec->config > current->config;
  for (const auto& [version, spec] : workload_->versions) {
    if (version <= tree_.latest) continue;
    const RevisionId id = spec == current ? tree_.head : NearestEqual(*spec);
    if (tree_.periods.empty() || tree_.periods.rbegin()->second != id)
      tree_.periods[version] = id;
  }
  tree_.is_deleted = false;
  tree_.latest = current->version;
  tree_.instances = current->instances;
}

RevisionId TreeCompleter::Adopt(const RunSpecPtr& spec, bool has_worked,
                                std::optional<RevisionId> later) {
  const std::vector<RevisionId> lineage =
      tree_.LineageOf(later.value_or(tree_.head));
  const auto fits = [&](RevisionId id) {
    return (!later || std::ranges::count(lineage, id) > 0) &&
           (unsized_.contains(id) ||
            tree_.all.at(id).replicas == spec->instances);
  };
  if (const RevisionId equal = NearestEqual(*spec, fits);
      equal != kNoRevision) {
    if (unsized_.erase(equal) > 0)
      tree_.all.at(equal).replicas = tree_.all.at(equal).ran = spec->instances;
    return equal;
  }
  const RevisionId id = Add(spec, has_worked);
  if (lineage.empty()) return tree_.head = id;
  // A running rollback has left a definition that is newer than the head's.
  const bool is_undone = definitions_.contains(lineage[0]) &&
                         spec->config > definitions_.at(lineage[0])->config;
  RevisionId child = lineage[0];
  for (const RevisionId each : lineage) {
    if (each > id) child = each;
  }
  tree_.all.at(id).parent = is_undone ? lineage[0] : tree_.all.at(child).parent;
  if (later && !is_undone) tree_.all.at(child).parent = id;
  return id;
}

RevisionId TreeCompleter::AdoptAsHead(const RunSpecPtr& spec, bool has_worked) {
  if (unsized_.erase(tree_.head) > 0) {
    Revision& head = tree_.all.at(tree_.head);
    head.replicas = head.ran = spec->instances;
  } else if (tree_.current().replicas != spec->instances) {
    const RevisionId id = Add(spec, has_worked);
    tree_.all.at(id).parent = tree_.head;
    ReturnInPlace(tree_, id);
  }
  return tree_.head;
}

void TreeCompleter::Finish() {
  const std::vector<RevisionId> lineage = tree_.LineageOf(tree_.head);
  const auto is_sized = [this](RevisionId id) {
    return !unsized_.contains(id);
  };
  const auto oldest_sized =
      std::ranges::find_if(std::views::reverse(lineage), is_sized);
  int replicas = oldest_sized.base() == lineage.begin()
                     ? tree_.instances
                     : tree_.all.at(*oldest_sized).replicas;
  for (const RevisionId id : std::views::reverse(lineage)) {
    if (!is_sized(id)) tree_.all.at(id).replicas = replicas;
    replicas = tree_.all.at(id).replicas;
  }
  if (!tree_.is_deleted && tree_.instances > 0)
    tree_.all.at(tree_.head).ran = tree_.instances;
}

// Those to which rollbacks lead come first, and are paired with true.
std::vector<std::pair<int64_t, bool>> VersionsByLineage(
    const Project& project) {
  std::vector<std::pair<int64_t, bool>> order;
  int64_t ancestor = project.current;
  for (const auto& [number, version] : std::views::reverse(project.versions)) {
    order.emplace_back(number, number == ancestor);
    if (number == ancestor) ancestor = version.previous;
  }
  std::ranges::stable_partition(order, &std::pair<int64_t, bool>::second);
  return order;
}

// Returns whether the tree has changed.
bool CompleteTree(const store::State& stored, State& state,
                  const std::string& id, Project& project) {
  // No workload is locked yet, because the deployments resume later.
  const auto is_deploying = [&] {
    return std::ranges::any_of(state.deployments, [&](const auto& each) {
      return each.second.plan->change->specs.contains(id);
    });
  };
  const RunSpecPtr current = state.catalog.FindSpec(id);
  const Workload* workload = state.FindWorkload(id);
  RevisionTree& tree = state.revisions[id];
  const RevisionTree before = tree;
  TreeCompleter completer(workload, project, id, tree);
  const bool is_outdated =
      current && (tree.is_deleted || tree.latest != current->version);
  if (is_outdated)
    completer.AddLineage(
        current, is_deploying() || IsListedAsUnfinished(stored, current));
  tree.is_deleted = !current;
  std::optional<RevisionId> later;
  for (const auto& [number, is_ancestor] : VersionsByLineage(project)) {
    ProjectVersion& version = project.versions.at(number);
    if (!version.services.contains(id)) continue;
    const RunSpecPtr& spec = version.services.at(id);
    const bool is_head = number == project.current && current &&
                         !is_deploying() && !ConfigDiffers(*spec, *current);
    RevisionId& revision = version.revisions[id];
    if (!tree.all.contains(revision)) {
      revision =
          is_head ? completer.AdoptAsHead(spec, !version.interrupted)
                  : completer.Adopt(
                        spec, !version.interrupted,
                        is_ancestor ? std::optional(later.value_or(tree.head))
                                    : std::nullopt);
      version.is_saved = false;
    } else if (is_head && is_outdated && project.restoring.number == 0) {
      ReturnInPlace(tree, revision);
    }
    if (is_ancestor) later = revision;
  }
  completer.Finish();
  return tree != before;
}

}  // namespace

std::set<std::string> InferOlderHistory(
    const store::State& stored, State& state,
    std::map<std::string, Project>& projects, io::WallTime now) {
  // By the id of each app and pod that has or needs a tree. One outside a
  // project has "".
  std::map<std::string, std::string> owners;
  for (const auto& [id, tree] : state.revisions) owners[id] = "";
  for (const auto& [id, spec] : state.catalog.specs()) {
    const std::string& owner = owners[id] = ProjectOf(spec);
    if (!owner.empty() && !projects.contains(owner))
      AddFirstVersion(state, owner, now, projects[owner]);
  }
  for (auto& [id, project] : projects) {
    for (auto& [number, version] : project.versions) {
      AddMissingOrigins(project.Find(version.previous), version);
      for (const auto& [service, spec] : version.services) owners[service] = id;
    }
    if (project.proposed)
      AddMissingOrigins(project.Find(project.current), *project.proposed);
  }
  std::set<std::string> changed;
  Project none;
  for (const auto& [id, owner] : owners) {
    if (CompleteTree(stored, state, id,
                     owner.empty() ? none : projects.at(owner)))
      changed.insert(id);
  }
  return changed;
}

}  // namespace quorate::marathon
