// What the operator API and the scheduler API have in common: one message in
// the body of a POST.

#ifndef QUORATE_CORE_MASTER_ROUTING_CALLS_H_
#define QUORATE_CORE_MASTER_ROUTING_CALLS_H_

#include <functional>
#include <optional>

#include "core/base/http/server.h"
#include "core/master/routing/dispatch.h"

namespace google::protobuf {
class Message;
}

namespace mesos::v1::master {
class Response;
}

namespace quorate::master {

// Returns an error response unless the method is POST.
std::optional<http::Response> RequirePost(const http::Request& request);

// Parses the body into `call`, or returns the error response.
std::optional<http::Response> ParseCall(const http::Request& request,
                                        google::protobuf::Message* call);

http::Response EncodeReply(api::MediaType type,
                           const mesos::v1::master::Response& reply);

// The handler of an operator call that is answered at once. The reply already
// has the type of the call.
Dispatch::OperatorHandler ReadCall(
    std::function<void(const http::Request&, mesos::v1::master::Response&)>
        fill);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_CALLS_H_
