// The app that deploys a project from its source.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_FOLLOWER_APP_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_FOLLOWER_APP_H_

#include <string>

#include "absl/status/status.h"
#include "core/base/json/value.h"
#include "core/marathon/http/call.h"
#include "core/marathon/projects/sources.h"
#include "core/security/rights/bounds.h"

namespace quorate::marathon {

// The task that deploys a source has the team's rights, not its creator's.
absl::Status CheckTeamHas(const Call& call, const std::string& id,
                          rights::Privilege privilege);

// Checks that the team of the project `call.id` may have a follower that works.
absl::Status CheckFollowerAllowed(const Call& call,
                                  const records::Source& source);

// Whether the follower of the project `id` may build as root on its host.
bool FollowerBuilds(const Call& call, const std::string& id);

// The definition for the project `call.id`.
json::Value FollowerApp(const Call& call, const records::Source& source);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_FOLLOWER_APP_H_
