// The REST API that the leader serves, below /v1/scheduler and /scheduler.

#ifndef QUORATE_CORE_CHRONOS_HTTP_API_H_
#define QUORATE_CORE_CHRONOS_HTTP_API_H_

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/chronos/engine/engine.h"
#include "core/chronos/job/options.h"
#include "core/security/rights/caller.h"

namespace quorate::chronos {

// Applies the request to an engine that has advanced to `now`. The caller sends
// the response when the engine's changes are durable. A request that is refused
// changes nothing. `url_prefix` begins the URLs of agents.
http::Response HandleRequest(const http::Request& request,
                             const JobDefaults& defaults, Millis now,
                             Engine& engine,
                             absl::string_view url_prefix = "http://",
                             const rights::Caller& caller = {});

// "/jobs" for "/v1/scheduler/jobs/". Absent for a path outside the API.
std::optional<absl::string_view> ApiPath(absl::string_view path);

// The method and the pattern of each route, such as "/job/{job}".
std::vector<std::pair<absl::string_view, absl::string_view>> ApiRoutes();

// {"message": message, "status": "Bad Request"}
http::Response ErrorResponse(int status, absl::string_view message);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_HTTP_API_H_
