// Takes the host away from a follower that has started as root. Both functions
// need a process without threads, whose working directory is its sandbox.

#ifndef QUORATE_PROD_CMD_MESOS_FOLLOW_CONFINEMENT_H_
#define QUORATE_PROD_CMD_MESOS_FOLLOW_CONFINEMENT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace quorate::prod {

// Returns in a child that is root only in its own user namespace. It sees no
// other process, and of the host's files only `program`, /usr and a few public
// settings. Its working directory is a new one in the sandbox. The caller's
// process waits, and exits as the child does.
//
// The result has the variables that buildah needs there. An error is returned
// in the caller's process, which is still root.
absl::StatusOr<std::vector<std::string>> ContinueConfined(
    const std::string& program);

// The alternative for a host without user namespaces. It allows no builds.
absl::Status ContinueAsNobody();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_FOLLOW_CONFINEMENT_H_
