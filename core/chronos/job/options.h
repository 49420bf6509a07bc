// The configuration of Chronos, apart from what FrameworkHostOptions holds.

#ifndef QUORATE_CORE_CHRONOS_JOB_OPTIONS_H_
#define QUORATE_CORE_CHRONOS_JOB_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "io/clock.h"

namespace quorate::chronos {

// Stored in a job that is posted without these fields.
struct JobDefaults {
  double cpus = 0.1;
  double mem = 128;
  double disk = 256;
  std::string user = "root";
  std::string epsilon;  // An ISO 8601 period; empty for no deadline.
};

struct RunPolicy {
  io::Duration retry_delay = std::chrono::seconds(60);
  // How long a task may be unreachable before its run is recorded as lost.
  io::Duration unreachable_timeout = std::chrono::minutes(10);
  // Consecutive failed runs, not counting manual ones. 0 never disables a job.
  int disable_after_failures = 0;
  // Finished runs that are kept for each job.
  int history_limit = 20;
};

struct MesosOptions {
  std::string framework_name = "chronos";
  std::string role = "*";
  std::string principal;
  std::string webui_url;  // Empty for the address of the leader.
  io::Duration failover_timeout = std::chrono::weeks(520);
  io::Duration reconciliation_interval = std::chrono::minutes(10);
  // The filter for an offer that fits none of the queued runs.
  io::Duration decline_duration = std::chrono::seconds(5);
};

// Where notifications are posted.
struct Webhook {
  std::string host;  // A name or an IPv4 address.
  uint16_t port = 80;
  std::string target = "/";
  std::string authorization;  // The value of that header, or empty.
};

struct ChronosOptions {
  JobDefaults defaults;
  RunPolicy runs;
  MesosOptions mesos;
  std::optional<Webhook> webhook;
  std::string cluster_name;  // Included in notifications.
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_OPTIONS_H_
