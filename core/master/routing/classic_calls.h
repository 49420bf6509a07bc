// The classic endpoints that change resources or machines, as the v1 operator
// calls that they stand for.

#ifndef QUORATE_CORE_MASTER_ROUTING_CLASSIC_CALLS_H_
#define QUORATE_CORE_MASTER_ROUTING_CLASSIC_CALLS_H_

#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::master {

// Parses a POST to /reserve, /unreserve, /create-volumes, /destroy-volumes,
// /maintenance/schedule, /machine/down or /machine/up, with or without the
// prefix /master. InvalidArgument for a bad body or another path.
absl::StatusOr<mesos::v1::master::Call> ClassicCall(
    const http::Request& request);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_CLASSIC_CALLS_H_
