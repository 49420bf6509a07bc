// The wording of what the load balancer cannot do as an app asks.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_PROBLEMS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_PROBLEMS_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::haproxy {

// By app id. Each problem is a line for the load balancer's log, which begins
// with a participle: "not serving port 0 of /web: ...".
using Problems = std::map<std::string, std::set<std::string>>;

enum class Cause {
  kOther,  // Such as a label that is refused, or a cause of a later release.
  kPortTaken,     // Another program holds the port, or it is reserved for one.
  kNoHttpPort,    // This load balancer serves no host names.
  kNoHttps,       // A host name redirects to HTTPS, which is not served.
  kReloadFailed,  // HAProxy still has an earlier configuration.
};

// By the problem's line. A line without an entry has Cause::kOther.
using Causes = std::map<std::string, Cause>;

// The name in a load balancer's report, such as "port-taken".
const char* CodeOf(Cause cause);
// The inverse of CodeOf. An unknown code is Cause::kOther.
Cause ReportedCause(absl::string_view code);

// Whether requests fail, and will until the labels or the load balancer are
// changed. A taken port is not such a case: it is served as soon as it is free.
bool BreaksRoute(Cause cause);

// Users' text as printable ASCII, cut to a length that suits a message.
std::string Escaped(absl::string_view text);

// "port 0 of /web".
std::string DescribePort(absl::string_view id, size_t index);

// "not serving port 0 of /web: REASON".
std::string NotServing(absl::string_view id, size_t index,
                       absl::string_view reason);

// Rewords a problem for a reader outside the load balancer.
std::string AsSentence(absl::string_view line);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_PROBLEMS_H_
