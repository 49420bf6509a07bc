// Makes a command wait for longer on a host that is short of CPU, where a
// timeout does not show that anything has failed.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_SLOW_HOST_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_SLOW_HOST_H_

#include <functional>

#include "absl/status/status.h"
#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Raises the default of --timeout on such a host. Precedes Session::Parse.
void AdaptTimeoutToHost(Session& session);

// Repeats `attempt` while it returns Unavailable or DeadlineExceeded and the
// host is short of CPU, for at most half an hour.
absl::Status RepeatWhileHostIsSlow(
    Session& session, const std::function<absl::Status()>& attempt);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_SLOW_HOST_H_
