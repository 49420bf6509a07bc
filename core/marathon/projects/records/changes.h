// What a Change means for the history, as pure functions. A change is recorded
// twice: for each definition when the catalog has taken it, and as a request
// when its deployment has begun.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_RECORDS_CHANGES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_RECORDS_CHANGES_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/marathon/projects/records/project.h"

namespace quorate::marathon {

// Gives the entry `id` of `change` its revision in `tree`. `definition_of`
// returns null for a revision whose definition is no longer kept.
void RecordDefinition(
    const Change& change, const std::string& id, const Project& project,
    RevisionTree& tree,
    const std::function<RunSpecPtr(RevisionId)>& definition_of);

// A rollback to equal definitions has nothing to deploy or to undo, so it moves
// the heads at once. Returns the ids of those trees.
std::vector<std::string> RecordReturnsInPlace(const Change& change,
                                              RevisionTrees& trees);

// Notes in each project what its next version needs to know about `change`,
// which has a requester. Returns the ids of those projects.
std::set<std::string> RecordRequest(const Change& change,
                                    std::map<std::string, Project>& projects);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_RECORDS_CHANGES_H_
