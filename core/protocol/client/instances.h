// The tasks and pod instances of Quorate's Marathon, and of Marathon 1.4 to
// 1.11.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_INSTANCES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_INSTANCES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct LocalVolume {
  std::string id;

  void Read(const Field& in);
};

struct HealthResult {
  bool alive = false;
  std::string first_success;
  std::string last_failure;

  void Read(const Field& in);
};

struct IpAddress {
  std::string ip;

  void Read(const Field& in);
};

struct AppTask {
  // Empty for a resident instance that does not run.
  std::string state;
  std::string id;
  std::string host;
  std::string app_id;
  std::string agent_id;
  std::string staged_at;
  std::string started_at;
  std::vector<int64_t> ports;
  std::vector<IpAddress> addresses;
  std::vector<LocalVolume> volumes;
  std::vector<HealthResult> health;
  std::string version;   // That of its definition.
  int64_t restarts = 0;  // By its agent, in place.
  bool restarting = false;
  std::string restarted_at;
  // Its image has no HEALTHCHECK, so `health` says only that it runs.
  bool unchecked = false;

  void Read(const Field& in);
};

// /v2/apps/ID/tasks.
struct AppTaskList {
  static constexpr char kSubject[] = "Marathon's list of tasks";

  std::vector<AppTask> tasks;

  void Read(const Field& in);
};

struct PodEndpoint {
  std::optional<int64_t> host_port;

  void Read(const Field& in);
};

struct PodCondition {
  std::string value;

  void Read(const Field& in);
};

struct PodTask {
  std::string id;
  std::string state;
  std::string since;
  std::vector<PodEndpoint> endpoints;
  std::vector<PodCondition> conditions;

  void Read(const Field& in);
};

struct PodInstance {
  std::string id;
  std::string status;  // "PENDING", "STABLE", "TERMINAL", ...
  std::string pod_id;  // Only in an export.
  std::string host;
  std::string agent_id;
  std::vector<PodTask> tasks;
  std::vector<LocalVolume> volumes;

  bool may_be_live() const;
  void Read(const Field& in);
};

// /v2/pods/ID::status.
struct PodStatus {
  static constexpr char kSubject[] = "Marathon's status of the pod";

  std::string id;
  std::vector<PodInstance> instances;  // The original omits an empty list.

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_INSTANCES_H_
