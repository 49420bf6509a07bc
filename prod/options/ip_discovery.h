// Runs --ip_discovery_command.

#ifndef QUORATE_PROD_OPTIONS_IP_DISCOVERY_H_
#define QUORATE_PROD_OPTIONS_IP_DISCOVERY_H_

#include <chrono>
#include <string>

#include "absl/status/statusor.h"

namespace quorate::options {

// Runs `command` with /bin/sh and returns its trimmed standard output. Blocks.
// An error if the command fails, prints more than 4 KiB, or is still running
// after `timeout`; its process group is killed then.
absl::StatusOr<std::string> DiscoverIp(
    const std::string& command,
    std::chrono::milliseconds timeout = std::chrono::minutes(1));

}  // namespace quorate::options

#endif  // QUORATE_PROD_OPTIONS_IP_DISCOVERY_H_
