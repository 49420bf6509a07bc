// What an operator's request is about to do, and which permissions that needs.

#ifndef QUORATE_CORE_MASTER_HTTP_OPERATOR_INTENT_H_
#define QUORATE_CORE_MASTER_HTTP_OPERATOR_INTENT_H_

#include "absl/status/statusor.h"
#include "core/master/auth/access_table.h"
#include "core/protocol/api/master.pb.h"
#include "core/security/auth/http_guard.h"

namespace quorate::master {

class Cluster;

auth::Intent IntentOf(const CallRule& rule, const mesos::v1::master::Call& call,
                      const Cluster& cluster);

// The call that a request to a classic route such as /teardown stands for.
// InvalidArgument for a body that the route's handler would refuse.
absl::StatusOr<mesos::v1::master::Call> CallOf(
    mesos::v1::master::Call::Type type, const http::Request& request);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_OPERATOR_INTENT_H_
