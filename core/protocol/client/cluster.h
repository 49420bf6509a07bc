// The agents, frameworks, tasks and roles in the classic endpoints of Quorate
// and of Mesos 1.4 to 1.11.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_CLUSTER_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_CLUSTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct Amounts {
  double cpus = 0;
  double mem = 0;

  void Read(const Field& in);
};

// What matters about a resource that may be a volume.
struct DiskUse {
  // Empty unless it is a persistent volume.
  std::string volume_id;
  std::string mode;
  bool shared = false;
  bool has_provider = false;

  void Read(const Field& in);
};

struct Agent {
  std::string id;
  std::string hostname;
  std::string pid;  // "slave(1)@10.0.0.1:5051"
  int64_t port = 5051;
  std::optional<std::string> version;
  std::optional<bool> active;  // Has a value in every checked record.
  bool deactivated = false;
  double registered_time = 0;
  std::string region;
  std::string zone;
  std::map<std::string, json::Value> attributes;  // Numbers and strings.
  Amounts total;
  Amounts used;
  std::map<std::string, std::vector<DiskUse>> reserved;  // By role.
  std::vector<DiskUse> unreserved;

  bool is_active() const;
  // The master also calls an agent inactive that an operator has deactivated.
  bool is_disconnected() const;
  std::string Address() const;
  std::string Ip() const;
  std::vector<std::string> VolumeIds() const;
  void Read(const Field& in);
};

// The members of an agent that are the JSON of protobufs.
struct AgentMessages {
  json::Value domain;
  std::map<std::string, std::vector<json::Value>> reserved;  // By role.
  std::vector<json::Value> used;
  std::vector<json::Value> unreserved;
  // Set by old releases of Mesos, which leave `unreserved` empty.
  json::Value unreserved_summary;

  void Read(const Field& in);
};

// A new leader knows neither the address nor the tasks of such an agent.
struct RecoveredAgent {
  std::string id;
  std::string hostname;

  void Read(const Field& in);
};

// /slaves.
struct AgentList {
  static constexpr char kSubject[] = "the master's list of agents";

  std::vector<Agent> agents;
  std::vector<RecoveredAgent> recovered;  // They have yet to register again.

  void Read(const Field& in);
};

struct Framework {
  std::string id;
  std::string name;
  std::string pid;  // Only with a v0 driver.
  std::string webui_url;
  std::vector<std::string> roles;  // Never empty.
  std::string principal;

  void Read(const Field& in);
};

struct FrameworkAddress {
  std::string name;
  std::string webui_url;
  std::string principal;
  bool connected = false;

  void Read(const Field& in);
};

// The JSON answer to GET_FRAMEWORKS.
struct FrameworkList {
  static constexpr char kSubject[] = "the master's list of frameworks";

  std::vector<FrameworkAddress> frameworks;

  void Read(const Field& in);
};

// An executor, or the part of a task that says what it holds and where.
struct Allocation {
  std::string agent_id;
  std::string framework_id;
  std::string executor_id;
  std::string role = "*";
  json::Value resources;  // {"cpus":1,"ports":"[80-80]"}

  void Read(const Field& in);
};

struct TaskUpdate {
  std::optional<bool> healthy;
  double time = 0;  // In seconds since 1970.

  void Read(const Field& in);
};

struct Task {
  std::string id;
  std::string state;
  std::string name;
  std::vector<TaskUpdate> updates;
  Allocation allocation;

  void Read(const Field& in);
};

// The master's /state, without its lists.
struct MasterState {
  static constexpr char kSubject[] = "the master's state";

  // Tells it from the state of an agent.
  std::optional<double> activated_agents;
  int64_t unreachable_agents = 0;
  std::string id;
  std::string name;
  std::string version;
  std::string build_user;
  std::string region;
  std::string zone;
  std::map<std::string, std::string> flags;  // Empty if ACLs hide them.

  void Read(const Field& in);
};

// /metrics/snapshot.
struct MasterMetrics {
  static constexpr char kSubject[] = "the master's list of metrics";

  double unreachable_agents = 0;
  double suspected_agents = 0;

  void Read(const Field& in);
};

struct Role {
  std::string name;
  double weight = 0;
  std::vector<std::string> frameworks;
  std::map<std::string, double> consumed;
  std::map<std::string, double> guarantee;
  std::map<std::string, double> limit;

  void Read(const Field& in);
};

// /roles.
struct RoleList {
  static constexpr char kSubject[] = "the master's list of roles";

  std::vector<Role> roles;

  void Read(const Field& in);
};

struct Weight {
  std::string role;
  double weight = 0;

  void Read(const Field& in);
};

struct Quota {
  std::string role;
  std::map<std::string, json::Value> guarantees;
  std::map<std::string, json::Value> limits;

  void Read(const Field& in);
};

struct NamedScalar {
  std::string name;
  json::Value scalar;

  void Read(const Field& in);
};

// A quota before Mesos 1.9.
struct QuotaInfo {
  std::string role;
  std::vector<NamedScalar> guarantee;

  void Read(const Field& in);
};

// True if a framework called `name` is the `program`, "marathon" or "chronos".
bool IsNameOf(absl::string_view name, absl::string_view program);

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_CLUSTER_H_
