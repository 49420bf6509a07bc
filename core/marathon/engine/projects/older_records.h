// Completes the records that an earlier release has written, when a leader
// loads them. Releases before 3.5 store no revisions, so this is the only place
// that infers a history from times and equal definitions. A rollback then leads
// where it would have led in that release.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PROJECTS_OLDER_RECORDS_H_
#define QUORATE_CORE_MARATHON_ENGINE_PROJECTS_OLDER_RECORDS_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/engine/projects/project.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Afterwards, each definition and each service of a version has a revision.
// Returns the ids whose trees have changed.
std::set<std::string> CompleteOlderRecords(
    State& state, std::map<std::string, Project>& projects, io::WallTime now);

// Derives the fields of `project` that only releases before 3.5 read.
void FillOlderFields(const State& state, const std::string& id,
                     Project& project);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PROJECTS_OLDER_RECORDS_H_
