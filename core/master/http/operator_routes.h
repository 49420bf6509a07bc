// The classic routes that do what calls of the operator API do: /teardown,
// /weights and /quota.

#ifndef QUORATE_CORE_MASTER_HTTP_OPERATOR_ROUTES_H_
#define QUORATE_CORE_MASTER_HTTP_OPERATOR_ROUTES_H_

#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::master {

struct Context;
class Dispatch;
class OperatorApi;

// Parses a request to the route that stands for TEARDOWN, UPDATE_WEIGHTS,
// SET_QUOTA or REMOVE_QUOTA.
absl::StatusOr<mesos::v1::master::Call> OperatorRouteCall(
    mesos::v1::master::Call::Type type, const http::Request& request);

void AddOperatorRoutes(const Context& context, OperatorApi& operators,
                       Dispatch& dispatch);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_OPERATOR_ROUTES_H_
