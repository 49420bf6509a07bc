// Makes a command wait for longer on a host that is short of CPU, where a
// timeout does not show that anything has failed.

#ifndef QUORATE_PROD_CMD_MESOS_SESSION_SLOW_HOST_H_
#define QUORATE_PROD_CMD_MESOS_SESSION_SLOW_HOST_H_

#include <functional>

#include "absl/status/status.h"
#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// Raises the default of --timeout on such a host. Precedes Session::Parse.
void AdaptTimeoutToHost(Session& session);

// Repeats `attempt` while it returns Unavailable or DeadlineExceeded and the
// host is short of CPU, for at most half an hour.
absl::Status RepeatWhileHostIsSlow(
    Session& session, const std::function<absl::Status()>& attempt);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SESSION_SLOW_HOST_H_
