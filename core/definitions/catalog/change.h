// The difference between two states of the catalog. Its size depends only on
// what changed.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_CHANGE_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_CHANGE_H_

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
    return before && after &&
           before->last_config_change_at != after->last_config_change_at;
  }
};

struct GroupChange {
  std::optional<GroupSpec> before;
  std::optional<GroupSpec> after;
};

struct Change {
  Version version;
  // By id. An edit that alters nothing leaves both maps empty. Otherwise
  // `groups` includes every ancestor of what changed, with its new version.
  std::map<std::string, SpecChange> specs;
  std::map<std::string, GroupChange> groups;

  // The rest tells the history what the change means, and is not stored.
  // By id, the versions of the earlier definitions that it brings back.
  std::map<std::string, Version> restored_versions = {};
  // The same for a rollback that knows its revisions; see state/revisions.h.
  std::map<std::string, Version> restored_revisions = {};
  bool declares_replicas = false;  // They come from a project's file.
};

// Extends `change` with the `later` change that was made to its result.
void Append(const Change& later, Change& change);

// `change` with both sides swapped.
Change Inverse(Change change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_CHANGE_H_
