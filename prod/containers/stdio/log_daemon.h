// The protocols of syslog and journald, as Docker's log drivers speak them.

#ifndef QUORATE_PROD_CONTAINERS_STDIO_LOG_DAEMON_H_
#define QUORATE_PROD_CONTAINERS_STDIO_LOG_DAEMON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

struct LogDaemon {
  bool journal = false;  // True for journald, false for syslog.
  // "unixgram", "unix", "udp" or "tcp".
  std::string transport = "unixgram";
  std::string location = "/run/systemd/journal/socket";  // A path or a host.
  std::string port;
  std::string tag;
  int facility = 0;
  std::string user;  // Connects and sends. Empty: the user of this process.
  std::vector<std::string> fields;  // NAME=VALUE, for each journal entry.
};

// Parses one of:
//
//   syslog TRANSPORT LOCATION PORT FACILITY TAG [USER]
//   journald NAME=VALUE...
absl::StatusOr<LogDaemon> ParseLogDaemon(const std::vector<std::string>& words);

// Returns a blocking socket. Blocks. The calling thread becomes `daemon.user`
// permanently, because the peer can ask for the sender of each message.
absl::StatusOr<UniqueFd> Connect(const LogDaemon& daemon);

// A message that is sent on a closed connection would be lost without an error.
bool PeerHasClosed(const UniqueFd& socket);

// The bytes to send for one line, which has no newline. Its severity is "err"
// for the error stream, and otherwise "info".
std::string FormatLogMessage(const LogDaemon& daemon, bool error_stream,
                             absl::string_view line);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_STDIO_LOG_DAEMON_H_
