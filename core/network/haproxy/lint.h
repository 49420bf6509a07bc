// Finds the problems that any load balancer will have with a set of apps. It
// runs the code that marathon-haproxy builds its configuration with.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_LINT_H_
#define QUORATE_CORE_NETWORK_HAPROXY_LINT_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/network/discovery/service.h"
#include "core/network/haproxy/problems.h"

namespace quorate::haproxy {

inline constexpr size_t kMaxProblemsPerApp = 20;

// Returns the problems by app id; an app without any has no entry. Each problem
// is a sentence of printable ASCII that includes the remedy.
//
// It reads `labels` and `since` of each service, and `number` and `tcp` of each
// port. Apps without a HAPROXY_* label may be left out.
std::map<std::string, std::vector<std::string>> Lint(
    const discovery::Services& services);
// Also adds to `unserved` each app with a port or a route that gets no
// requests, whatever the flags of the load balancers are.
std::map<std::string, std::vector<std::string>> Lint(
    const discovery::Services& services, std::set<std::string>& unserved);

// At most kMaxProblemsPerApp sentences for each app. Those about ignored labels
// come last.
std::map<std::string, std::vector<std::string>> WorstProblems(
    const discovery::Services& services, const Problems& problems);

// The ports ("port 10000") and routes ("shop.example.com/api") that the app
// asks for. Service::since should advance only with a change that adds one, or
// else an app would lose a conflict by being updated.
std::set<std::string> ClaimsOf(const discovery::Service& service);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_LINT_H_
