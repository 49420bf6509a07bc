// Builds a Change step by step and keeps the invariants of the catalog: each id
// names one app, pod or group; every ancestor of an id is a group; every app
// has its service ports; and dependencies form no cycle.
//
//   Draft draft(catalog, version);
//   RETURN_IF_ERROR(draft.Put(spec));
//   return std::move(draft).Finish(rules);

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_DRAFT_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_DRAFT_H_

#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/spec/rules.h"

namespace quorate::marathon {

// Errors are InvalidArgument. A draft that has failed must be discarded.
class Draft {
 public:
  // `catalog` must outlive the draft.
  Draft(const Catalog& catalog, Version version);

  // The catalog with the steps so far.
  Overlay view() const { return Overlay(catalog_, change_); }

  // Creates or replaces an app or pod, and creates missing ancestors. It also
  // replaces a group of the same id that holds no app or pod. Finish assigns
  // the service ports that are 0 and sets the versions. A definition that then
  // equals the stored one is not part of the change.
  absl::Status Put(RunSpec spec);

  // Like Put, but the definition keeps its ports and its configuration.
  absl::Status Restore(RunSpec spec);

  // Creates or updates a group, and creates missing ancestors.
  absl::Status PutGroup(GroupSpec group);

  void RemoveSpec(const std::string& id);
  // Removes a group with everything below it. The root group is only emptied.
  void RemoveGroup(const std::string& id);

  // Fails on a dependency cycle, or if no service port is left.
  absl::StatusOr<Change> Finish(const SpecRules& rules = {}) &&;

 private:
  absl::Status EnsureGroup(absl::string_view id);
  SpecChange& SpecEntry(const std::string& id);
  GroupChange& GroupEntry(const std::string& id);
  absl::Status AssignServicePorts(const SpecRules& rules);
  void SetSpecVersions();
  void SetGroupVersions();

  const Catalog& catalog_;
  Change change_;
  std::set<std::string> restored_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_DRAFT_H_
