// The wording of what the load balancer cannot do as an app asks.

#ifndef QUORATE_CORE_HAPROXY_PROBLEMS_H_
#define QUORATE_CORE_HAPROXY_PROBLEMS_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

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
// The cause of a reported problem. Releases up to 3.3 send no `code`; only then
// do the words of `sentence` decide.
Cause ReportedCause(absl::string_view code, absl::string_view sentence);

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
// Each app keeps at most `limit`, beginning with those that leave something
// unserved.
std::map<std::string, std::vector<std::string>> AsSentences(
    const Problems& problems, size_t limit);

// Whether one of those sentences says that a port or a route gets no requests,
// whatever the flags of the load balancer are. Lint tells this as data.
bool LeavesUnserved(absl::string_view sentence);
// BreaksRoute, for a sentence that comes without its cause.
bool FailsDeployment(absl::string_view sentence);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_PROBLEMS_H_
