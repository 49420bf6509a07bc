// The Docker parameters `log-driver` and `log-opt`.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_LOG_PARAMETERS_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_LOG_PARAMETERS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::launch_spec {

struct SyslogAddress {
  enum class Transport { kUnix, kUnixDatagram, kUdp, kTcp };

  Transport transport = Transport::kUnixDatagram;
  // An absolute path for the Unix transports. Otherwise a host name or an IP
  // address, without brackets.
  std::string location = "/dev/log";
  uint16_t port = 514;
};

struct LogParameters {
  enum class Driver { kJsonFile, kLocal, kNone, kSyslog, kJournald };

  Driver driver = Driver::kJsonFile;
  std::optional<uint64_t> max_bytes;  // max-size: of one file.
  std::optional<int> max_files;       // max-file: including the current file.
  std::string tag;                    // See ExpandLogTag.
  std::optional<SyslogAddress> syslog_address;  // Absent: the local syslog.
  std::optional<int> syslog_facility;  // 0 to 23. Absent: 3, which is daemon.
};

// These functions return false for a malformed or unsupported value.
bool SetLogDriver(absl::string_view name, LogParameters* log);
bool AddLogOption(absl::string_view assignment, LogParameters* log);

// Refuses an option that the driver does not have, as Docker does.
absl::Status CheckLogOptions(const LogParameters& log);

// Replaces {{.ID}}, {{.FullID}}, {{.Name}}, {{.ImageName}} and {{.DaemonName}},
// the only placeholders that AddLogOption accepts. An empty tag is {{.ID}},
// the first 12 characters of the container's id.
std::string ExpandLogTag(absl::string_view tag, absl::string_view container_id,
                         absl::string_view container_name,
                         absl::string_view image);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_LOG_PARAMETERS_H_
