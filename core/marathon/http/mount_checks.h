// Refuses the changes to named volumes' mounts that are usually accidents.

#ifndef QUORATE_CORE_MARATHON_HTTP_MOUNT_CHECKS_H_
#define QUORATE_CORE_MARATHON_HTTP_MOUNT_CHECKS_H_

#include "absl/status/status.h"
#include "core/marathon/http/call.h"

namespace quorate::marathon {

// Fails if an app would leave its volume for one that does not exist, or begin
// to write beside an earlier writer that it is not meant to share with.
absl::Status CheckNamedMounts(const Call& call, const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_MOUNT_CHECKS_H_
