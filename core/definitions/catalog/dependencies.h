// The dependency graph of apps and pods.
//
// A definition depends on the ids in its own `dependencies` and in those of its
// ancestor groups. The id of a group stands for all definitions below it, and
// an id that does not exist stands for nothing. The functions visit only the
// part of the graph that is reachable from the change.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_DEPENDENCIES_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_DEPENDENCIES_H_

#include <map>
#include <string>
#include <vector>

#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

// A dependency that need only have started shares the level of its dependant
// in a start. In a stop it does not, since it must outlive the dependant.
enum class Transition { kStart, kStop };

// For each id of change.specs, the length of the longest chain of other ids of
// the change that it depends on, directly or through unchanged definitions.
// Created and updated definitions are ranked in the new graph, and removed ones
// among themselves in the old graph. `change` has not been applied yet.
std::map<std::string, int> DependencyLevels(
    const Catalog& catalog, const Change& change,
    Transition of_kept = Transition::kStart);

// The definitions among `ids` that wait for `needed` in a deployment, directly
// or through others.
std::vector<std::string> DependantsAmong(const Catalog& catalog,
                                         std::vector<std::string> ids,
                                         const std::string& needed);

// The definitions on one cycle that `change` would introduce, in order. Empty
// if it introduces none.
std::vector<std::string> FindDependencyCycle(const Catalog& catalog,
                                             const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_DEPENDENCIES_H_
