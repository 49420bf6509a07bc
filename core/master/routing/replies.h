// HTTP responses for operator calls that change resources, machines or agents.

#ifndef QUORATE_CORE_MASTER_ROUTING_REPLIES_H_
#define QUORATE_CORE_MASTER_ROUTING_REPLIES_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "core/master/routing/dispatch.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::master {

// Answers an outcome: `success`, 400 for InvalidArgument and AlreadyExists, 409
// for FailedPrecondition, and 503 for any other error.
std::function<void(const absl::Status&)> ReplyWithOutcome(
    http::Responder responder, int success = 200);

// Registers `handler` for POST to a path that ClassicCall knows.
void AddClassicRoute(Dispatch& dispatch, std::string path, std::string help,
                     Dispatch::OperatorHandler handler);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_REPLIES_H_
