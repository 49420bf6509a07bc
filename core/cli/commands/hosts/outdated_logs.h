// Names the changes that a former master has accepted, and which the recovered
// cluster lacks.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_OUTDATED_LOGS_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_OUTDATED_LOGS_H_

#include <string>
#include <vector>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Begins the name of a log that `mesos recover` has set aside.
inline constexpr char kOutdatedLogPrefix[] = "replicated_log.outdated-";

// Compares each such log that has no list yet with the running one on this
// host, whose address is `ip`. Writes the list beside the log, and returns
// lines for the operator. They also tell of a comparison that has failed.
std::vector<std::string> DescribeOutdatedLogs(Session& session,
                                              const std::string& ip);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_OUTDATED_LOGS_H_
