// The current definitions of all apps, pods and groups.
//
// The tree is stored flat, sorted by id, so a subtree is a range and a change
// costs O(log n) for each entry that it touches. An edit (edits.h) reads the
// catalog and returns a Change; the owner makes it durable and then applies it.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_CATALOG_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_CATALOG_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/catalog/change.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/catalog/service_ports.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

class Catalog {
 public:
  using Specs = std::map<std::string, RunSpecPtr, std::less<>>;
  using Groups = std::map<std::string, GroupSpec, std::less<>>;

  // Holds only the root group.
  Catalog();

  // Installs the `after` side of each entry. To load a stored catalog, apply a
  // Change that creates everything.
  void Apply(const Change& change);

  // The version of the last change, which is that of the root group.
  Version version() const;

  // Null if there is none.
  RunSpecPtr FindSpec(absl::string_view id) const;
  const GroupSpec* FindGroup(absl::string_view id) const;

  const Specs& specs() const { return specs_; }
  const Groups& groups() const { return groups_; }

  // Everything below `group` at any depth, sorted by id.
  std::vector<RunSpecPtr> SpecsBelow(absl::string_view group) const;
  std::vector<const GroupSpec*> GroupsBelow(absl::string_view group) const;

  // Keeps the service ports that undoing `change` would need from being
  // assigned, until the matching ReleasePorts.
  void HoldPorts(const Change& change);
  void ReleasePorts(const Change& change);

  const ServicePortIndex& service_ports() const { return service_ports_; }
  const ClaimIndex& claims() const { return claims_; }

 private:
  Specs specs_;
  Groups groups_;
  ServicePortIndex service_ports_;
  ClaimIndex claims_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_CATALOG_H_
