// Releases before 3.5 stored no revisions, and 3.1 stored no projects. This is
// the only place that infers a history from times and equal definitions. A
// rollback then leads where it would have led in that release.

#ifndef QUORATE_CORE_MARATHON_OLDER_RECORDS_HISTORY_H_
#define QUORATE_CORE_MARATHON_OLDER_RECORDS_HISTORY_H_

#include <map>
#include <set>
#include <string>

#include "core/coordination/store/store.h"
#include "core/marathon/projects/records/project.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// `state` and `projects` were loaded from `stored`. Afterwards, each definition
// and each service of a version has a revision. Returns the ids whose trees
// have changed.
std::set<std::string> InferOlderHistory(
    const store::State& stored, State& state,
    std::map<std::string, Project>& projects, io::WallTime now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_OLDER_RECORDS_HISTORY_H_
