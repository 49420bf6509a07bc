#include "core/protocol/launch_spec/log_parameters.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::launch_spec {
namespace {

using Driver = LogParameters::Driver;
using Transport = SyslogAddress::Transport;

// Smaller files would keep the relay busy with renaming them.
constexpr uint64_t kMinLogBytes = 1000;
constexpr int kMaxLogFiles = 1000;
constexpr size_t kMaxTagBytes = 256;
constexpr size_t kMaxSocketPathBytes = 107;  // Of sockaddr_un.
constexpr size_t kMaxHostBytes = 253;
constexpr size_t kShortIdLength = 12;

constexpr std::pair<const char*, Driver> kDrivers[] = {
    {"json-file", Driver::kJsonFile}, {"local", Driver::kLocal},
    {"none", Driver::kNone},          {"syslog", Driver::kSyslog},
    {"journald", Driver::kJournald},
};

// Indexed by the facility's number. 12 to 15 have no name.
constexpr const char* kFacilities[] = {
    "kern",   "user",   "mail",   "daemon", "auth",     "syslog",
    "lpr",    "news",   "uucp",   "cron",   "authpriv", "ftp",
    "12",     "13",     "14",     "15",     "local0",   "local1",
    "local2", "local3", "local4", "local5", "local6",   "local7"};

std::optional<int> ParseFacility(absl::string_view name) {
  const int count = std::size(kFacilities);
  int number = 0;
  if (!absl::SimpleAtoi(name, &number)) {
    number = std::ranges::find(kFacilities, name) - kFacilities;
  }
  if (number < 0 || number >= count) return std::nullopt;
  return number;
}

bool SetHostAndPort(absl::string_view text, SyslogAddress* address) {
  const size_t colon = text.rfind(':');
  if (colon != text.npos && !absl::EndsWith(text, "]")) {
    int port = 0;
    if (!absl::SimpleAtoi(text.substr(colon + 1), &port)) return false;
    if (port < 1 || port > UINT16_MAX) return false;
    address->port = port;
    text = text.substr(0, colon);
  }
  if (absl::ConsumePrefix(&text, "[")) {
    const bool closed = absl::ConsumeSuffix(&text, "]");
    address->location = std::string(text);
    return closed && IsIpAddress(address->location);
  }
  address->location = std::string(text);
  return !text.empty() && text.size() <= kMaxHostBytes &&
         std::ranges::all_of(text, [](char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
         });
}

bool SetSyslogAddress(absl::string_view url, SyslogAddress* address) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(url, absl::MaxSplits("://", 1));
  const auto& [scheme, rest] = parts;
  if (scheme == "udp" || scheme == "tcp") {
    address->transport = scheme == "udp" ? Transport::kUdp : Transport::kTcp;
    return SetHostAndPort(rest, address);
  }
  if (scheme != "unix" && scheme != "unixgram") return false;
  address->transport =
      scheme == "unix" ? Transport::kUnix : Transport::kUnixDatagram;
  address->location = std::string(rest);
  return absl::StartsWith(rest, "/") && rest.size() <= kMaxSocketPathBytes;
}

bool IsLogTag(absl::string_view tag) {
  return tag.size() <= kMaxTagBytes &&
         std::ranges::none_of(tag, absl::ascii_iscntrl) &&
         !absl::StrContains(ExpandLogTag(tag, "", "", ""), "{{");
}

}  // namespace

bool SetLogDriver(absl::string_view name, LogParameters* log) {
  for (const auto& [known, driver] : kDrivers) {
    if (name != known) continue;
    log->driver = driver;
    return true;
  }
  return false;
}

bool AddLogOption(absl::string_view assignment, LogParameters* log) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(assignment, absl::MaxSplits('=', 1));
  const auto& [name, value] = parts;
  if (name == "max-size") {
    log->max_bytes = ParseDockerSize(value, /*base=*/1000);
    return log->max_bytes.has_value();
  }
  if (name == "max-file") {
    int& count = log->max_files.emplace();
    return absl::SimpleAtoi(value, &count) && count >= 1 &&
           count <= kMaxLogFiles;
  }
  if (name == "tag") {
    log->tag = std::string(value);
    return IsLogTag(value);
  }
  if (name == "syslog-facility") {
    log->syslog_facility = ParseFacility(value);
    return log->syslog_facility.has_value();
  }
  return name == "syslog-address" &&
         SetSyslogAddress(value, &log->syslog_address.emplace());
}

absl::Status CheckLogOptions(const LogParameters& log) {
  if (log.max_bytes.value_or(kMinLogBytes) < kMinLogBytes) {
    return absl::InvalidArgumentError(
        "The Docker parameter log-opt=max-size must be at least 1k");
  }
  if (log.driver == Driver::kNone) return absl::OkStatus();
  if (log.driver != Driver::kSyslog &&
      (log.syslog_address || log.syslog_facility)) {
    return absl::InvalidArgumentError(
        "The Docker log options syslog-address and syslog-facility need the "
        "parameter log-driver=syslog; add it, or remove them");
  }
  if (log.driver != Driver::kJsonFile && log.driver != Driver::kLocal &&
      (log.max_bytes || log.max_files)) {
    return absl::InvalidArgumentError(
        "The Docker log options max-size and max-file apply only to the log "
        "drivers json-file and local; remove them");
  }
  return absl::OkStatus();
}

std::string ExpandLogTag(absl::string_view tag, absl::string_view container_id,
                         absl::string_view container_name,
                         absl::string_view image) {
  const std::string compact = absl::StrReplaceAll(
      tag.empty() ? "{{.ID}}" : tag, {{"{{ ", "{{"}, {" }}", "}}"}});
  return absl::StrReplaceAll(
      compact, {{"{{.ID}}", container_id.substr(0, kShortIdLength)},
                {"{{.FullID}}", container_id},
                {"{{.Name}}", container_name},
                {"{{.ImageName}}", image},
                {"{{.DaemonName}}", "docker"}});
}

}  // namespace quorate::launch_spec
