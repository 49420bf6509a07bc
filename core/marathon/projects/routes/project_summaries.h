// What the web UI shows of projects: GET /v2/quorate/projects?view=summary.
//
// Every app and pod is in exactly one entry: that of its group, or its own if
// it is in the root group. Entries that lack instances come first. The
// parameters `q`, `offset` and `limit` select a page, whose size does not grow
// with the cluster. With an id in the path, the answer has only that entry,
// with more of its services.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_PROJECT_SUMMARIES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_PROJECT_SUMMARIES_H_

#include "core/base/http/message.h"
#include "core/marathon/http/call.h"

namespace quorate::marathon::handlers {

http::Response ListProjectSummaries(const Call& call);

}  // namespace quorate::marathon::handlers

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_PROJECT_SUMMARIES_H_
