// HTTP responses for operator calls that change resources, machines or agents.

#ifndef QUORATE_CORE_MASTER_ROUTING_REPLIES_H_
#define QUORATE_CORE_MASTER_ROUTING_REPLIES_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/master/routing/dispatch.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::master {

// Answers an outcome: `success`, 400 for InvalidArgument and AlreadyExists, 409
// for FailedPrecondition, and 503 for any other error.
std::function<void(const absl::Status&)> ReplyWithOutcome(
    http::Responder responder, int success = 200);

// With the parameter ifVersion, a change is only for the state that its user
// has seen. A stamp names such a state.
std::optional<std::string> NamedStamp(const http::Request& request);
// For a state without a version of its own. An empty `content` has "none".
std::string StampOfContent(const std::string& content);
// A refusal says `change` about `subject`, and has `stamp` among its codes.
absl::Status CheckStamp(const std::optional<std::string>& named,
                        const std::string& stamp, const std::string& subject,
                        const std::string& change);
// Mesos' answers get stamps only on request, since clients reject unknown keys.
bool EmbedsStamps(const http::Request& request);

// Registers `handler` for POST to a path that ClassicCall knows.
void AddClassicRoute(Dispatch& dispatch, std::string path, std::string help,
                     Dispatch::OperatorHandler handler);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_REPLIES_H_
