// Reads /proc/PID/cgroup and /proc/PID/mountinfo. The maps are by controller,
// and "" stands for the unified hierarchy.

#ifndef QUORATE_PROD_CONTAINERS_CGROUPS_HIERARCHIES_H_
#define QUORATE_PROD_CONTAINERS_CGROUPS_HIERARCHIES_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::prod {

// The paths of a process's cgroups within their hierarchies.
std::map<std::string, std::string> CgroupMembership(absl::string_view cgroup);

// Their directories, or those of `path` if that is not empty. A directory that
// no mount shows is empty or missing.
std::map<std::string, std::string> CgroupDirectories(
    absl::string_view mountinfo, absl::string_view cgroup,
    absl::string_view path);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CGROUPS_HIERARCHIES_H_
