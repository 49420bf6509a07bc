#include "core/marathon/projects/records/changes.h"

#include "core/definitions/spec/anonymous_volumes.h"
#include "core/marathon/projects/records/versions.h"

namespace quorate::marathon {
namespace {

RevisionId ContentOf(
    const SpecChange& entry, const RevisionTree& tree,
    const std::function<RunSpecPtr(RevisionId)>& definition_of) {
  const RunSpec& spec = *entry.after;
  if (entry.before) {
    // Scaling may give each replica its own volume, and is still only that.
    RunSpec scaled = *entry.before;
    scaled.instances = spec.instances;
    ReplicateVolumesIfScaled(scaled);
    if (!ConfigDiffers(*entry.before, spec) || !ConfigDiffers(scaled, spec))
      return tree.current().content;
  }
  for (const auto& [id, revision] : tree.all) {
    const RunSpecPtr kept = definition_of(id);
    if (kept && !ConfigDiffers(*kept, spec)) return revision.content;
  }
  return spec.version;
}

Revision::Cause CauseOfRevision(const SpecChange& entry) {
  using enum Revision::Cause;
  if (!entry.before || entry.before->body.index() != entry.after->body.index())
    return kCreation;
  return entry.Restarts() ? kUpgrade : kEditInPlace;
}

bool UndoesDeployment(const Purpose& purpose) {
  return purpose.kind == Purpose::Kind::kUndo ||
         (purpose.kind == Purpose::Kind::kRollback &&
          purpose.target.number == 0);
}

}  // namespace

void RecordDefinition(
    const Change& change, const std::string& id, const Project& project,
    RevisionTree& tree,
    const std::function<RunSpecPtr(RevisionId)>& definition_of) {
  const SpecChange& entry = change.specs.at(id);
  if (!entry.after) {
    tree.is_deleted = true;
    return;
  }
  if (!tree.StaysStopped() && !UndoesDeployment(change.purpose))
    tree.is_kept_stopped = false;
  // The file's number has not reached a service that stays stopped.
  const bool declares_replicas =
      change.declares_replicas && !tree.StaysStopped();
  Define(tree, {.version = entry.after->version,
                .instances = entry.after->instances,
                .content = ContentOf(entry, tree, definition_of),
                .cause = CauseOfRevision(entry),
                .declares_replicas = declares_replicas,
                .restores = change.restored.contains(id)
                                ? change.restored.at(id).revision
                                : kNoRevision,
                .user = change.purpose.requester.value_or(""),
                .message = change.purpose.message});
  Prune(tree, ListedRevisions(project, id));
}

std::vector<std::string> RecordReturnsInPlace(const Change& change,
                                              RevisionTrees& trees) {
  std::vector<std::string> ids;
  if (!change.specs.empty()) return ids;
  for (const auto& [id, restored] : change.restored) {
    RevisionTree& tree = trees.at(id);
    if (tree.Find(restored.revision) == nullptr) continue;
    ReturnInPlace(tree, restored.revision);
    ids.push_back(id);
  }
  return ids;
}

std::set<std::string> RecordRequest(const Change& change,
                                    std::map<std::string, Project>& projects) {
  using enum Purpose::Kind;
  const Purpose& purpose = change.purpose;
  std::set<std::string> ids;
  for (const auto& [service, entry] : change.specs) {
    const std::string id = ProjectOf(entry.after ? entry.after : entry.before);
    if (id.empty()) continue;
    ids.insert(id);
    Project& project = projects[id];
    if (purpose.kind == kStop)
      project.stopped[service] = entry.before->instances;
    if (purpose.kind == kFiles || purpose.kind == kCommit || !entry.before ||
        !entry.after || ConfigDiffers(*entry.before, *entry.after)) {
      project.requester = purpose.requester.value();
      project.message = purpose.message;
      project.restoring = {};
    }
  }
  if (purpose.project.empty()) return ids;
  ids.insert(purpose.project);
  if (purpose.target.number != 0)
    projects[purpose.project].restoring = purpose.target;
  return ids;
}

}  // namespace quorate::marathon
