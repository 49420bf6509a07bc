// A client may say from which state of an object it has made a change, with the
// parameter ifVersion. A stamp names such a state. If the object has another
// one by now, the change is refused, since it may not do what its user saw.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_STAMPS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_STAMPS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/marathon/http/call.h"

namespace quorate::marathon {

// The version of an app or a pod. For a group, it is the latest version and the
// number of its members. Followers and one-off apps do not count, because they
// come and go while the project stays as it is.
std::string StampOfDefinitions(const Call& call, const std::string& id);

// It changes with the settings, with each request to plan or deploy, and when a
// pasted file is submitted.
std::string StampOfSource(const Call& call, const std::string& id);

// Checks ifVersion against the object of the route with this `pattern`. An
// array of apps has a stamp as if they were a group. The error says what has
// changed, and has the present stamp among its codes.
absl::Status CheckStamp(const Call& call, absl::string_view pattern);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_STAMPS_H_
