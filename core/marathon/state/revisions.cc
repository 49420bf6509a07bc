#include "core/marathon/state/revisions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {
namespace {

constexpr size_t kMaxRevisions = 64;
constexpr size_t kMaxPeriods = 2 * kMaxRevisions;

bool HasFailed(const Revision& revision) {
  return revision.outcome == Revision::Outcome::kFailed;
}

// The head or, if that has failed, the revision to which it would be rolled
// back.
RevisionId LastSoundRevision(const RevisionTree& tree) {
  RevisionId sound = tree.head;
  for (const RevisionId id : tree.LineageOf(tree.head)) {
    sound = id;
    const Revision& revision = tree.all.at(id);
    if (!HasFailed(revision) || revision.cause == Revision::Cause::kCreation)
      break;
  }
  return sound;
}

// Returns the new head for a change that restores nothing.
RevisionId Revise(RevisionTree& tree, const Redefinition& change) {
  Revision next = {.parent = tree.head,
                   .cause = Revision::Cause::kCreation,
                   .content = change.content,
                   .definition = change.version,
                   .replicas = change.instances,
                   .user = change.user,
                   .message = change.message};
  if (!tree.is_deleted && change.cause != Revision::Cause::kCreation) {
    next.cause = change.cause;
    if (!change.declares_replicas) {
      next.replicas = tree.current().replicas;
      next.ran = tree.current().ran;
    }
    for (const RevisionId id : {tree.head, LastSoundRevision(tree)}) {
      const Revision& known = tree.all.at(id);
      if (known.content == next.content && known.replicas == next.replicas)
        return id;
    }
  }
  tree.all[change.version] = next;
  return change.version;
}

}  // namespace

const Revision* RevisionTree::Find(RevisionId id) const {
  const auto found = all.find(id);
  return found == all.end() ? nullptr : &found->second;
}

RevisionId RevisionTree::RevisionAt(Version version) const {
  const auto next = periods.upper_bound(version);
  return next != periods.begin() && all.contains(std::prev(next)->second)
             ? std::prev(next)->second
             : kNoRevision;
}

std::vector<RevisionId> RevisionTree::LineageOf(RevisionId id) const {
  std::vector<RevisionId> lineage;
  // The bound keeps a damaged record from being followed forever.
  for (; all.contains(id) && lineage.size() < all.size();
       id = all.at(id).parent)
    lineage.push_back(id);
  return lineage;
}

RevisionId RevisionOf(const RevisionTrees& trees, const RunSpec& spec) {
  const auto tree = trees.find(spec.id);
  return tree == trees.end() ? kNoRevision
                             : tree->second.RevisionAt(spec.version);
}

void Define(RevisionTree& tree, const Redefinition& change) {
  const bool restores = tree.all.contains(change.restores);
  const RevisionId head = restores ? change.restores : Revise(tree, change);
  if (head != tree.head) tree.is_returning = restores;
  if (head != tree.head || tree.is_deleted) {
    tree.periods[change.version] = head;
    if (tree.periods.size() > kMaxPeriods)
      tree.periods.erase(tree.periods.begin());
  }
  tree.head = head;
  tree.is_deleted = false;
  tree.latest = change.version;
  tree.instances = change.instances;
  Revision& revision = tree.all.at(head);
  // A stop keeps the number, but a file may ask for no instances.
  if (change.instances > 0 ||
      (change.declares_replicas && revision.replicas == 0))
    revision.ran = change.instances;
}

void ReturnInPlace(RevisionTree& tree, RevisionId id) {
  if (id == tree.head) return;
  const Revision replaced = tree.current();
  tree.periods[tree.latest] = tree.head = id;
  Revision& revision = tree.all.at(id);
  if (tree.instances > 0) revision.ran = tree.instances;
  if (replaced.outcome == Revision::Outcome::kWorked)
    MarkWorked(tree, replaced.definition);
}

void MarkWorked(RevisionTree& tree, Version definition) {
  Revision& revision = tree.all.at(tree.head);
  revision.outcome = Revision::Outcome::kWorked;
  revision.definition = definition;
  tree.is_returning = false;
}

void MarkFailed(RevisionTree& tree, RevisionId id) {
  if (tree.all.contains(id) &&
      tree.all.at(id).outcome == Revision::Outcome::kPending)
    tree.all.at(id).outcome = Revision::Outcome::kFailed;
}

void Prune(RevisionTree& tree, const std::set<RevisionId>& listed) {
  while (tree.all.size() > kMaxRevisions) {
    std::set<RevisionId> parents;
    for (const auto& [id, revision] : tree.all) parents.insert(revision.parent);
    const auto rank = [&](const auto& each) {
      const RevisionId id = each.first;
      return std::pair(id == tree.head || listed.contains(id),
                       parents.contains(id));
    };
    const auto dropped =
        tree.all.extract(std::ranges::min_element(tree.all, {}, rank));
    for (auto& [id, revision] : tree.all) {
      if (revision.parent == dropped.key())
        revision.parent = dropped.mapped().parent;
    }
  }
}

int InstancesAfterRollback(const RevisionTree& tree, RevisionId target,
                           int present) {
  if (tree.StaysStopped()) return 0;
  const Revision& revision = tree.all.at(target);
  return !tree.is_deleted && revision.replicas == tree.current().replicas
             ? present
             : revision.ran;
}

bool WouldChange(const RevisionTree& tree, RevisionId target) {
  return tree.is_deleted ||
         tree.all.at(target).content != tree.current().content ||
         InstancesAfterRollback(tree, target, tree.instances) != tree.instances;
}

std::vector<RevisionId> RollbackTargetsOf(const RevisionTree& tree) {
  std::vector<RevisionId> targets;
  for (const RevisionId id : tree.LineageOf(tree.head)) {
    const Revision& revision = tree.all.at(id);
    if (!HasFailed(revision) && WouldChange(tree, id)) targets.push_back(id);
    if (revision.cause == Revision::Cause::kCreation) break;
  }
  return targets;
}

RevisionId UnlessUndone(const RevisionTree& tree, RevisionId id) {
  const std::vector<RevisionId> kept = tree.LineageOf(tree.head);
  for (const RevisionId each : tree.LineageOf(id)) {
    if (std::ranges::count(kept, each) > 0 &&
        (each == id || !HasFailed(tree.all.at(each))))
      return each;
  }
  return id;
}

}  // namespace quorate::marathon
