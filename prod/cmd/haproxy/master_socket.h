// HAProxy's master CLI: one line of commands for each connection.

#ifndef QUORATE_PROD_CMD_HAPROXY_MASTER_SOCKET_H_
#define QUORATE_PROD_CMD_HAPROXY_MASTER_SOCKET_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/job.h"
#include "prod/event_loop.h"

namespace quorate::prod {

using OnCliOutput = std::function<void(const absl::StatusOr<std::string>&)>;

// Sends `commands`, which are separated by semicolons and shorter than 16 KiB,
// and passes on all output. Gives up after 10 s.
std::unique_ptr<io::Job> CallMasterCli(EventLoop* loop, const std::string& path,
                                       absl::string_view commands,
                                       OnCliOutput done);

struct ReloadCounts {
  int total = 0;
  // The reloads that have failed since the last successful one.
  int failed = 0;
};

// Reads the output of "show proc".
absl::StatusOr<ReloadCounts> ParseReloadCounts(absl::string_view output);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_MASTER_SOCKET_H_
