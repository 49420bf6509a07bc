// The history of one app or pod: a tree of revisions, and its transitions. They
// are pure, and never look at a definition. The rules are those of "History" in
// docs/using/deployments.md.
//
//   RevisionTree tree;
//   Define(tree, {.version = t1, .instances = 2, .content = t1});
//   Define(tree, {.version = t2, .instances = 2, .content = t2});
//   RollbackTargetsOf(tree);  // {t1}
//
// A rollback moves the head towards the root. The revisions that it has undone
// are thus those which are not in the head's lineage.

#ifndef QUORATE_CORE_MARATHON_STATE_REVISIONS_H_
#define QUORATE_CORE_MARATHON_STATE_REVISIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/definitions/spec/version.h"

namespace quorate::marathon {

struct RunSpec;

// The version of the change that made the revision.
using RevisionId = Version;
inline constexpr RevisionId kNoRevision = {};

// The numbers of both enums are stored.
struct Revision {
  enum class Cause : uint8_t {
    kUnknown = 0,  // A release before 3.5 has made it.
    kCreation = 1,
    kUpgrade = 2,
    kEditInPlace = 3,  // The containers have stayed.
  };
  enum class Outcome : uint8_t {
    kPending = 0,  // It is being deployed, or has had no instances.
    kWorked = 1,   // This is final.
    kFailed = 2,
  };
  bool operator==(const Revision&) const = default;

  RevisionId parent = kNoRevision;  // The head that it has replaced.
  Cause cause = Cause::kUnknown;
  Outcome outcome = Outcome::kPending;
  // Revisions with equal definitions share this: the id of the first of them.
  RevisionId content = kNoRevision;
  // The version to restore. A restart moves it, because images are pinned to
  // the configuration that has run last.
  Version definition = {};
  int replicas = 0;  // What the latest file has asked for.
  int ran = 0;       // Its number of instances, before any stop.
  // These two are from the Purpose of the change that made it.
  std::string user = {};
  std::string message = {};
};

struct RevisionTree {
  bool operator==(const RevisionTree&) const = default;

  const Revision* Find(RevisionId id) const;  // Null unless it is kept.
  const Revision& current() const { return all.at(head); }
  // The revision that the definition of this version had, if that is kept.
  RevisionId RevisionAt(Version version) const;
  // The kept ancestors of `id`, nearest first. `id` itself comes first.
  std::vector<RevisionId> LineageOf(RevisionId id) const;
  // Whether files, commits and rollbacks must leave it without instances.
  bool StaysStopped() const {
    return is_kept_stopped && instances == 0 && !is_deleted;
  }

  std::map<RevisionId, Revision> all;
  RevisionId head = kNoRevision;  // It stays after a deletion.
  bool is_deleted = true;
  // A rollback has moved the head, and has not been seen to end well.
  bool is_returning = false;
  // A user has asked for a lasting stop. This outlasts the start until the next
  // change, so that a start that is undone returns to the same stop.
  bool is_kept_stopped = false;
  // These two describe the catalog's definition. Another version there shows
  // that an earlier release has led in between.
  Version latest = {};
  int instances = 0;
  // The head from each version on.
  std::map<Version, RevisionId> periods;
};

using RevisionTrees =
    std::map<std::string, RevisionTree, std::less<>>;  // By id.

// The revision that `spec` had, if that is kept.
RevisionId RevisionOf(const RevisionTrees& trees, const RunSpec& spec);

// A new definition in the catalog.
struct Redefinition {
  Version version;
  int instances = 0;
  // That of a kept revision with an equal definition, or else `version`.
  RevisionId content = kNoRevision;
  Revision::Cause cause = Revision::Cause::kUpgrade;
  bool declares_replicas = false;  // A project's file gives `instances`.
  RevisionId restores = kNoRevision;
  std::string user = {};
  std::string message = {};
};

// Adds a revision, returns to one, or only notes a scaling or a restart.
void Define(RevisionTree& tree, const Redefinition& change);
// Makes `id` the head, in place of a revision with an equal definition.
void ReturnInPlace(RevisionTree& tree, RevisionId id);
// The head was seen to work, with the definition of this version.
void MarkWorked(RevisionTree& tree, Version definition);
// Does nothing if the revision has worked, or is not kept.
void MarkFailed(RevisionTree& tree, RevisionId id);

// Bounds the tree. It drops undone revisions first, and then the oldest, but
// none of `listed`.
void Prune(RevisionTree& tree, const std::set<RevisionId>& listed);

// The number of instances after a rollback to the kept revision `target`.
// `present` is the number that it would otherwise keep.
int InstancesAfterRollback(const RevisionTree& tree, RevisionId target,
                           int present);
bool WouldChange(const RevisionTree& tree, RevisionId target);
// The ancestors of the head that a rollback does not skip, nearest first.
std::vector<RevisionId> RollbackTargetsOf(const RevisionTree& tree);
// `id` or, if a rollback has undone it, its nearest ancestor that is neither
// undone nor failed.
RevisionId UnlessUndone(const RevisionTree& tree, RevisionId id);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_REVISIONS_H_
