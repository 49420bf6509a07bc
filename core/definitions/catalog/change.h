// The difference between two states of the catalog, and what it means. Its size
// depends only on what changed.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_CHANGE_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_CHANGE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/definitions/spec/version.h"

namespace quorate::marathon {

// A group's own fields. Its members are the ids below it in the catalog.
struct GroupSpec {
  std::string id;
  // Canonical ids of apps, pods or groups, which need not exist.
  std::vector<std::string> dependencies;
  bool enforce_role = false;
  // The last change to the group or to anything below it.
  Version version;
  bool operator==(const GroupSpec&) const = default;
};

struct SpecChange {
  RunSpecPtr before;  // Null if the app or pod is created.
  RunSpecPtr after;   // Null if the change removes the definition.

  // True if running instances must be replaced. If this is false and both
  // sides are present, the change scales, or the instances adopt it.
  bool Restarts() const {
    return before && after && before->config != after->config;
  }
};

struct GroupChange {
  std::optional<GroupSpec> before;
  std::optional<GroupSpec> after;
};

// A version of a project that a rollback returns to.
struct VersionToRestore {
  // The number during the rollback of a single service.
  static constexpr int64_t kOneService = -1;
  bool operator==(const VersionToRestore&) const = default;

  int64_t number = 0;
  bool is_partial = false;  // The revisions that were undone stay undone.
};

// Who has asked for a change, and with which command.
struct Purpose {
  enum class Kind {
    kEdit,      // Of definitions or their numbers of instances, or a restart.
    kFiles,     // A user deploys a project's files.
    kCommit,    // A project's follower deploys them.
    kStop,      // Of a whole project.
    kStart,     // Likewise.
    kRollback,  // Of `subject`: to a kept version, or of its deployment.
    kUndo,      // Of a deployment that has failed, or that is named by its id.
  };
  bool operator==(const Purpose&) const = default;

  Kind kind = Kind::kEdit;
  // No value if Marathon has made the change. It is empty for a request
  // without a login.
  std::optional<std::string> requester = {};
  std::string subject = {};  // The app, pod or project that the request names.
  std::string project = {};  // `subject` or its project, if there is one.
  VersionToRestore target = {};
  std::string message = {};  // The requester's note for the history.
};

// What a change brings back of one app or pod.
struct Restored {
  enum class Config {
    kNone,     // It keeps the present configuration, or gets a new one.
    kEarlier,  // One that the present configuration has replaced.
    kUndone,   // One that a rollback has left, so that this is an upgrade.
  };
  bool operator==(const Restored&) const = default;

  Version revision = {};  // See state/revisions.h. The epoch if none is kept.
  Config config = Config::kNone;
};

struct Change {
  // Whether the entry `id` makes a configuration that has never existed.
  bool Introduces(const std::string& id) const;
  // Whether it returns to a configuration that was replaced.
  bool GoesBack(const std::string& id) const;
  // Whether it replaces instances, and does not go back.
  bool Upgrades(const std::string& id) const;

  Version version;
  // By id. An edit that alters nothing leaves both maps empty. Otherwise
  // `groups` includes every ancestor of what changed, with its new version.
  std::map<std::string, SpecChange> specs;
  std::map<std::string, GroupChange> groups;

  Purpose purpose = {};
  // By id. A revision whose definition equals the present one has no entry in
  // `specs`.
  std::map<std::string, Restored> restored = {};
  bool declares_replicas = false;  // They come from a project's file.
};

// Gives the entry of `kept.id` the configuration of that earlier definition,
// so that its surviving instances count as up to date.
void RestoreConfig(const RunSpec& kept, Change& change);

// Lets the entry of `running->id` start from that definition, which still runs
// in place of the entry's own. It does nothing unless the result is an upgrade.
void UpgradeFrom(const RunSpecPtr& running, Change& change);

// Extends `change` with the `later` change that was made to its result.
void Append(const Change& later, Change& change);

// `change` with both sides swapped.
Change Inverse(Change change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_CHANGE_H_
