// What the tools need to know of the definitions and settings of Quorate's
// Marathon, and of Marathon 1.4 to 1.11. core/definitions/json reads and
// validates a whole definition.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_APPS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_APPS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"
#include "core/protocol/client/instances.h"

namespace quorate::client {

struct Volume {
  bool persistent = false;

  void Read(const Field& in);
};

struct HealthCheck {
  std::string protocol;
  std::string path;
  std::optional<int64_t> port;
  uint64_t port_index = 0;
  uint64_t grace_period_seconds = 0;
  uint64_t interval_seconds = 0;
  uint64_t timeout_seconds = 0;
  uint64_t max_failures = 0;

  void Read(const Field& in);
};

// An app or a pod.
struct Definition {
  static constexpr char kSubject[] = "Marathon's definition";

  std::string id;
  std::string version;
  std::optional<std::string> last_config_change;  // Only for an app.
  int64_t instances = 1;
  double maximum_over_capacity = 1;
  std::vector<Volume> volumes;
  std::map<std::string, std::string> labels;
  std::vector<HealthCheck> health_checks;
  std::vector<std::string> store_urls;
  std::vector<json::Value> containers;  // Only for a pod.

  void Read(const Field& in);
};

struct PortMapping {
  int64_t service_port = 0;
  int64_t container_port = 0;
  std::optional<int64_t> host_port;
  std::string protocol = "tcp";

  void Read(const Field& in);
};

struct PortDefinition {
  int64_t port = 0;
  std::string protocol = "tcp";

  void Read(const Field& in);
};

struct ReadinessResult {
  std::string task_id;
  bool ready = false;

  void Read(const Field& in);
};

// An item of /v2/apps with its tasks embedded.
struct AppWithTasks {
  static constexpr char kSubject[] = "an app of Marathon";

  Definition definition;
  std::vector<PortMapping> mappings;
  std::vector<PortDefinition> ports;
  std::vector<ReadinessResult> readiness;
  std::vector<AppTask> tasks;

  void Read(const Field& in);
};

// /v2/apps/ID/versions, or the bare array of /v2/pods/ID::versions.
struct VersionList {
  static constexpr char kSubject[] = "Marathon's list of versions";

  std::vector<std::string> versions;

  static constexpr bool kMayBeArray = true;
  void Read(const Field& in);
};

struct Group {
  std::string id;
  std::vector<std::string> dependencies;
  bool enforce_role = false;

  void Read(const Field& in);
};

struct MarathonConfig {
  std::string mesos_role = "*";
  std::string default_network_name;
  std::vector<std::string> features;
  int64_t local_port_min = 0;
  int64_t local_port_max = 0;
  int64_t decline_offer_ms = 0;
  int64_t task_launch_timeout_ms = 0;
  bool replace_on_suspicion = false;

  void Read(const Field& in);
};

// /v2/info.
struct MarathonInfo {
  static constexpr char kSubject[] = "Marathon's /v2/info";

  std::string framework_id;  // Empty until it has subscribed.
  std::string version;
  std::string buildref;
  MarathonConfig config;
  bool posts_events = false;

  void Read(const Field& in);
};

// An event of /v2/events.
struct Event {
  // Empty unless it is about one app or pod.
  std::string app_id;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_APPS_H_
