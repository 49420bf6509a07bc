// A call of the operator API of a master or an agent, and its reply.

#ifndef QUORATE_CORE_PROTOCOL_EXEC_OPERATOR_CALL_H_
#define QUORATE_CORE_PROTOCOL_EXEC_OPERATOR_CALL_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/protocol/api/media.h"

namespace quorate::exec {

// POST /api/v1 with `call`, asking for protobuf.
http::Request OperatorRequest(const google::protobuf::Message& call);

// Unavailable if there is no response or its status is 503; otherwise the error
// has the text of a refusal. `server` is for messages: "the agent at ADDRESS".
absl::Status ParseReply(const std::string& server,
                        const absl::StatusOr<http::Response>& response,
                        google::protobuf::Message* reply);

}  // namespace quorate::exec

#endif  // QUORATE_CORE_PROTOCOL_EXEC_OPERATOR_CALL_H_
