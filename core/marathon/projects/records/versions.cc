#include "core/marathon/projects/records/versions.h"

#include <algorithm>
#include <utility>

namespace quorate::marathon {
namespace {

constexpr size_t kMaxProjectVersions = 10;

RevisionList WithoutUndone(RevisionList list, const RevisionTrees& trees) {
  for (auto& [id, revision] : list)
    revision = UnlessUndone(trees.at(id), revision);
  return list;
}

RevisionList RevisionsOf(const Project& project, const RevisionTrees& trees,
                         const VersionToRestore& target) {
  const RevisionList& list = project.versions.at(target.number).revisions;
  return target.is_partial ? WithoutUndone(list, trees) : list;
}

// Whether a rollback to `list` would change anything.
bool Departs(const RevisionList& list, const RevisionTrees& trees,
             const std::set<std::string>& ids) {
  return list.size() != ids.size() ||
         std::ranges::any_of(list, [&](const auto& each) {
           const auto& [id, revision] = each;
           return !ids.contains(id) || WouldChange(trees.at(id), revision);
         });
}

// A revision without instances keeps no version from working, unless none of
// its services has any.
bool HasWorked(const RevisionList& list, const RevisionTrees& trees) {
  bool has_untried = false, has_instances = false;
  for (const auto& [id, revision] : list) {
    const RevisionTree& tree = trees.at(id);
    const Revision::Outcome outcome = tree.current().outcome;
    has_instances |= tree.instances > 0;
    if (outcome == Revision::Outcome::kWorked) continue;
    if (outcome == Revision::Outcome::kFailed || tree.instances > 0)
      return false;
    has_untried = true;
  }
  return has_instances || !has_untried;
}

// A rollback deploys only the services that differ. The others return to their
// earlier revisions here. Returns the version that the present state replaces.
int64_t CompleteRollback(const Project& project, RevisionTrees& trees,
                         const std::set<std::string>& ids) {
  if (project.Find(project.restoring.number) == nullptr) return project.current;
  const RevisionList list = RevisionsOf(project, trees, project.restoring);
  if (Departs(list, trees, ids)) return project.current;
  for (const auto& [id, revision] : list) ReturnInPlace(trees.at(id), revision);
  return project.restoring.number;
}

}  // namespace

std::optional<VersionToRestore> PreviousVersion(
    const Project& project, const RevisionTrees& trees,
    const std::set<std::string>& ids) {
  const ProjectVersion* version = project.Find(project.current);
  while (version != nullptr && project.Find(version->previous) != nullptr) {
    const int64_t number = version->previous;
    version = project.Find(number);
    const RevisionList list = WithoutUndone(version->revisions, trees);
    if (Departs(list, trees, ids))
      return VersionToRestore{number, list != version->revisions};
  }
  return std::nullopt;
}

// A stopped project is started, as by any deployment.
std::map<std::string, RestoredService> ServicesAfterRollback(
    const Project& project, const RevisionTrees& trees,
    const VersionToRestore& target) {
  std::map<std::string, RestoredService> services;
  for (const auto& [id, revision] : RevisionsOf(project, trees, target)) {
    const RevisionTree& tree = trees.at(id);
    const int present = tree.instances == 0 && project.stopped.contains(id)
                            ? project.stopped.at(id)
                            : tree.instances;
    services[id] = {revision, InstancesAfterRollback(tree, revision, present)};
  }
  return services;
}

bool SettleVersion(Project& project, RevisionTrees& trees,
                   const std::set<std::string>& ids) {
  int64_t replaced = CompleteRollback(project, trees, ids);
  project.restoring = {};
  std::erase_if(project.stopped, [&](const auto& each) {
    return !ids.contains(each.first) || trees.at(each.first).instances > 0;
  });
  // An import creates services without instances, and leaves no versions.
  const bool has_begun =
      !project.versions.empty() || !project.stopped.empty() ||
      std::ranges::any_of(ids, [&](const std::string& id) {
        return trees.at(id).instances > 0 || trees.at(id).StaysStopped();
      });
  if (ids.empty() || !has_begun) {
    project.current = 0;
    return false;
  }
  RevisionList heads;
  for (const std::string& id : ids) heads[id] = trees.at(id).head;
  const bool interrupted = !HasWorked(heads, trees);
  for (; project.versions.contains(replaced);
       replaced = project.versions.at(replaced).previous) {
    ProjectVersion& version = project.versions.at(replaced);
    if (version.revisions == heads) {
      project.current = replaced;
      if (!interrupted && std::exchange(version.interrupted, false))
        version.is_saved = false;
      return false;
    }
    if (!version.interrupted &&
        WithoutUndone(version.revisions, trees) != heads)
      break;
  }
  project.current =
      project.versions.empty() ? 1 : project.versions.rbegin()->first + 1;
  project.versions[project.current] = {.previous = replaced,
                                       .interrupted = interrupted,
                                       .revisions = std::move(heads)};
  return true;
}

bool IsDispensable(const Project& project, int64_t number) {
  const ProjectVersion* current = project.Find(project.current);
  return current == nullptr ||
         (number != project.current && number != current->previous);
}

std::map<int64_t, ProjectVersion> DropOldVersions(
    Project& project, size_t max_bytes,
    const std::function<bool(const ProjectVersion&)>& can_be_restored) {
  size_t bytes = 0;
  for (const auto& [number, version] : project.versions) bytes += version.bytes;
  std::map<int64_t, ProjectVersion> dropped;
  for (auto it = project.versions.begin(); it != project.versions.end();) {
    const auto each = it++;
    if (IsDispensable(project, each->first) &&
        (project.Find(project.current) == nullptr ||
         project.versions.size() > kMaxProjectVersions || bytes > max_bytes ||
         !can_be_restored(each->second))) {
      bytes -= each->second.bytes;
      dropped.insert(project.versions.extract(each));
    }
  }
  return dropped;
}

std::set<RevisionId> ListedRevisions(const Project& project,
                                     const std::string& id) {
  std::set<RevisionId> listed;
  for (const auto& [number, version] : project.versions) {
    if (version.revisions.contains(id)) listed.insert(version.revisions.at(id));
  }
  return listed;
}

}  // namespace quorate::marathon
