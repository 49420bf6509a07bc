// The transport of the calls below /join, which have their secret in the body.

#ifndef QUORATE_CORE_HOSTS_CALLS_H_
#define QUORATE_CORE_HOSTS_CALLS_H_

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/protocol/client/channel.h"

namespace quorate::hosts {

// For so long, the only master may withhold the answer to a renewal if the host
// knows it already. It answers as soon as the registry changes.
inline constexpr io::Duration kMaxRenewalHold = std::chrono::seconds(10);

// `clock` and `network` outlive the channel. The leader may withhold an answer
// for `hold`.
std::unique_ptr<client::Channel> NewLeaderChannel(
    io::Clock& clock, io::Network& network,
    const std::vector<io::Endpoint>& masters, io::Duration hold = {});

http::Request JsonPost(const char* target, json::Value::Object body);

// The body of a success. Unauthenticated for a wrong secret, PermissionDenied
// for a host that was removed, Unavailable if the call may be repeated, and
// otherwise FailedPrecondition.
absl::StatusOr<std::string> BodyOf(
    const client::Origin& from, const absl::StatusOr<http::Response>& response);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_CALLS_H_
