// What a translation needs to know of the cluster to keep a project's data.

#ifndef QUORATE_CORE_CLI_COMPOSE_CLUSTER_STATE_H_
#define QUORATE_CORE_CLI_COMPOSE_CLUSTER_STATE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/client/decode.h"

namespace quorate::cli::compose {

inline constexpr char kServiceLabel[] = "QUORATE_COMPOSE_SERVICE";
// The host and the directory from which the project was first deployed.
inline constexpr char kOriginLabel[] = "QUORATE_COMPOSE_ORIGIN";

struct DeployedMount {
  std::string target;
  std::string source;  // A host path, or the name of a volume or an upload.
  std::string provider;
  std::string mode;

  void Read(const client::Field& in);
};

struct DeployedApp {
  std::string id;
  std::string image;
  int64_t instances = 0;
  std::string service;  // Empty unless it comes from a Compose file.
  std::string origin;
  std::map<std::string, json::Value> env;
  std::vector<DeployedMount> mounts;
  json::Value source;

  void Read(const client::Field& in);
};

// /v2/groups/PROJECT.
struct DeployedProject {
  static constexpr char kSubject[] = "Marathon's group";

  std::vector<DeployedApp> apps;

  const DeployedApp* Find(const std::string& id) const;
  void Read(const client::Field& in);
};

// The ports of all agents in the master's /slaves.
struct AgentPorts {
  static constexpr char kSubject[] = "the master's list of agents";

  std::set<std::pair<int64_t, int64_t>> ranges;

  void Read(const client::Field& in);
};

// What is absent is not known, and is not checked.
struct ClusterState {
  DeployedProject project;
  bool stores_secrets = true;
  std::optional<std::set<std::string>> volumes;
  std::optional<std::set<std::string>> secrets;
  // The first and the last port of each range that an agent has.
  std::optional<std::set<std::pair<int64_t, int64_t>>> host_ports;
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_CLI_COMPOSE_CLUSTER_STATE_H_
