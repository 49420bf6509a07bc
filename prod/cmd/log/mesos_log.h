// What the commands of mesos-log share, and what they do.

#ifndef QUORATE_PROD_CMD_LOG_MESOS_LOG_H_
#define QUORATE_PROD_CMD_LOG_MESOS_LOG_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/json/writer.h"
#include "core/security/auth/config.h"
#include "io/network.h"
#include "prod/platform/tls/flags.h"

namespace quorate::mesos_log {

struct Flags {
  std::string path;
  std::string server;
  std::string from;
  std::string to;
  std::string members;
  std::string genesis;
  std::string confirm;
  std::string listen;
  std::string advertise;
  std::string peers;
  std::string join_token;
  std::string logging_level = "WARNING";
  int32_t quorum = 1;
  uint32_t after_generation = 0;
  uint64_t first = 0;
  uint64_t last = ~uint64_t{0};
  uint64_t size = 128;
  uint64_t outstanding = 1;
  double seconds = 5;
  bool election = false;
  bool initialize = true;
  bool bulk = false;
  bool json = false;
  std::string replica_credential;
  std::optional<prod::TlsFlags> tls;  // Set for commands that use the network.
  std::string cluster;
  std::string trusted_networks;
};

// The authentication that --replica_credential asks for. Ends the process if
// the file cannot be read.
std::shared_ptr<const auth::Config> SecurityConfig(const Flags& flags);

std::string Hex(const std::string& bytes);
void Print(const std::string& line);
// Prints one JSON object with --json, and otherwise the lines.
void Show(const Flags& flags,
          const std::function<void(json::JsonWriter&)>& fields,
          const std::vector<std::string>& lines);
// Ends the process: with 0, or with 1 and the message on standard error, and
// perhaps as JSON on standard output.
[[noreturn]] void Finish(const absl::Status& status);
void ReportErrorsAsJson(bool report);
// Parses "ip:port,ip:port"; the list may be empty.
absl::StatusOr<std::vector<io::Endpoint>> Endpoints(const std::string& text);

// Commands that talk to a running log.
absl::Status RunOnlineStatus(const Flags& flags);
absl::Status RunMembers(const Flags& flags,
                        const std::vector<std::string>& words);
absl::Status RunAcceptLoss(const Flags& flags);
absl::Status RunAppendLoop(const Flags& flags);

// Commands that run replicas.
absl::Status RunReplica(const Flags& flags);
absl::Status RunBenchmark(const Flags& flags);

// Commands that work on the files of a stopped replica.
absl::Status RunFormat(const Flags& flags);
absl::Status RunInitialize(const Flags& flags);
absl::Status RunOfflineStatus(const Flags& flags);
absl::Status RunRead(const Flags& flags);
absl::Status RunDump(const Flags& flags);
absl::Status RunVerify(const Flags& flags);
absl::Status RunBackup(const Flags& flags);
absl::Status RunRestore(const Flags& flags);
absl::Status RunForce(const Flags& flags);
absl::Status RunReinitialize(const Flags& flags);

}  // namespace quorate::mesos_log

#endif  // QUORATE_PROD_CMD_LOG_MESOS_LOG_H_
