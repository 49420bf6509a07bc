// The routes for the sources of projects; see projects/sources.h.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_SOURCES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_SOURCES_H_

#include <string>
#include <vector>

#include "core/marathon/http/call.h"
#include "core/protocol/problems/problem.h"

namespace quorate::marathon {

void AddSourceProblems(const Call& call, std::vector<problems::Problem>& out);

// Whether a request that deploys `commit` as a project is its follower's. It
// fails if that attempt has been submitted or cancelled, except in a dry run.
absl::StatusOr<bool> IsFromFollower(const Call& call,
                                    const std::string& commit);

namespace handlers {

http::Response ListSources(const Call& call);
http::Response GetSource(const Call& call);
http::Response PutSource(const Call& call);
http::Response DeploySource(const Call& call);
http::Response PauseSource(const Call& call);
http::Response ReportOnSource(const Call& call);
http::Response DeleteSource(const Call& call);

}  // namespace handlers
}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_SOURCES_H_
