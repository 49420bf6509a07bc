// Decides whether clients should be sent to this load balancer.

#ifndef QUORATE_CORE_HAPROXY_HEALTH_H_
#define QUORATE_CORE_HAPROXY_HEALTH_H_

#include "absl/strings/string_view.h"

namespace quorate::haproxy {

// This path of the virtual hosts answers 503 while the first variable is 1, and
// sets the second.
inline constexpr char kHealthPath[] = "/_quorate/health";
inline constexpr char kUnfitVariable[] = "proc.unfit";
inline constexpr char kProbedVariable[] = "proc.probed";

// `servers` is the output of HAProxy's `show servers state`.
//
// One broken app, or the loss of the masters, must not take all balancers out
// of use. A balancer is therefore unfit only if it reaches none of its servers,
// or seems cut off: it has lost Marathon, most of its servers, and all of one
// port.
bool CanServe(absl::string_view servers, bool follows_marathon);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_HEALTH_H_
