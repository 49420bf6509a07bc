// Edits that need no new definition. Each is a pure function from the catalog
// to a Change. `version` must be greater than catalog.version().

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_EDITS_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_EDITS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

// An edit is evaluated when its turn comes, against the catalog as all earlier
// edits have left it. It fails with NotFound, AlreadyExists or InvalidArgument
// (see spec/problem.h).
using Edit =
    std::function<absl::StatusOr<Change>(const Catalog&, Version version)>;

// Sets the instance counts of the given apps and pods. NotFound if one of them
// does not exist.
absl::StatusOr<Change> Scale(const Catalog& catalog,
                             const std::map<std::string, int>& instances,
                             Version version);

// Replaces all instances of an app or pod. NotFound if it does not exist.
absl::StatusOr<Change> Restart(const Catalog& catalog, const std::string& id,
                               Version version);

// Removes an app or pod and leaves its groups. NotFound if it does not exist.
absl::StatusOr<Change> Remove(const Catalog& catalog, const std::string& id,
                              Version version);

// The revision that a definition had, or the epoch if that is not kept.
using RevisionLookup = std::function<Version(const RunSpec&)>;

// Undoes the applied change `done`. A restored definition gets the new
// `version`, but its former configuration and revision. Groups that `done`
// created are removed if they are empty. InvalidArgument if later changes
// conflict with the result, for example by taking an id or by forming a
// dependency cycle.
absl::StatusOr<Change> Revert(const Catalog& catalog, const Change& done,
                              Version version,
                              const RevisionLookup& revision_of = nullptr);

// The part of `done` that Revert accepts despite later changes. It has every
// created or updated app and pod. It may lack the settings of groups, the
// removed apps and pods, or the removed dependencies; `lost` names these.
struct RevertiblePart {
  Change change;
  std::vector<std::string> lost;
};
RevertiblePart FindRevertiblePart(const Catalog& catalog, const Change& done,
                                  Version version);

// A definition that allows only one instance gets no more.
RunSpecPtr ScaledTo(const RunSpecPtr& spec, int instances);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_EDITS_H_
