// A view of a catalog as it would be after a change, without copying it.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_OVERLAY_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_OVERLAY_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

// The methods mean the same as those of Catalog.
class Overlay {
 public:
  // Both arguments must outlive the view.
  Overlay(const Catalog& catalog, const Change& change)
      : catalog_(catalog), change_(change) {}

  RunSpecPtr FindSpec(absl::string_view id) const;
  const GroupSpec* FindGroup(absl::string_view id) const;
  std::vector<RunSpecPtr> SpecsBelow(absl::string_view group) const;
  std::vector<const GroupSpec*> GroupsBelow(absl::string_view group) const;

 private:
  const Catalog& catalog_;
  const Change& change_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_OVERLAY_H_
