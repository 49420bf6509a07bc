// What a translation needs to know of the cluster to keep a project's data.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_CLUSTER_STATE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_CLUSTER_STATE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::cli::compose {

struct DeployedMount {
  std::string target;
  std::string source;  // A host path, or the name of a volume or an upload.
  std::string provider;

  void Read(const client::Field& in);
};

struct DeployedApp {
  std::string id;
  std::string image;
  std::string origin;  // Empty unless it comes from a Compose file.
  std::map<std::string, json::Value> env;
  std::map<std::string, std::string> labels;
  int64_t instances = 0;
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

// What is absent is not known, and is not checked.
struct ClusterState {
  DeployedProject project;
  bool stores_secrets = true;
  std::optional<std::set<std::string>> volumes;
  std::optional<std::set<std::string>> secrets;
  std::map<std::string, std::string>
      volume_agents;          // By the name of the volume.
  bool publishes_udp = true;  // Otherwise each UDP port is a host port.
  std::vector<std::string> shared_paths = {};  // See Marathon's flag.
  // The ids of the deployed services with Workload::restarts_as_written.
  std::set<std::string> restart_as_written = {};
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_CLUSTER_STATE_H_
