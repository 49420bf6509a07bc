// A cluster's agents by host name and its instances by app. An agent gets a new
// id when it moves, so only its host name identifies it in both clusters.

#ifndef QUORATE_CORE_CLI_MIGRATION_PROGRESS_CLUSTER_INDEX_H_
#define QUORATE_CORE_CLI_MIGRATION_PROGRESS_CLUSTER_INDEX_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/cli/migration/file/export_file.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::migration {

// An app or a pod. One that does not exist has no definition.
struct IndexedApp {
  struct Instance {
    std::string id;
    std::string host;
  };

  const json::Value* definition = nullptr;
  bool is_pod = false;
  bool resident = false;
  // True if its old instance must end before the new one starts. It depends on
  // the count, so the export's value applies.
  bool stops_first = false;
  bool deploying = false;
  int64_t count = 0;  // As defined.
  int64_t healthy = 0;
  std::vector<Instance> instances;       // The instances that have a task.
  std::vector<const json::Value*> idle;  // Reservations without a task.

  int64_t health_checks = 0;
  int64_t tasks_per_instance = 1;

  int64_t CountOn(const std::string& host) const;
};

struct ClusterIndex {
  // `cluster` outlives the index.
  explicit ClusterIndex(const Export& cluster);

  const IndexedApp& App(const std::string& id) const;
  // The host must be among `agents`.
  client::Agent AgentOn(const std::string& host) const;
  // False if the host has no agent, or one that has lost its connection.
  bool Serves(const std::string& host) const;
  // A machine without a host name matches by the address of the host's agent.
  bool IsMachineOf(const client::Machine& machine,
                   const std::string& host) const;
  // The ids of the tasks of all frameworks on the host's agent.
  std::vector<std::string> TasksOn(const std::string& host) const;
  // The persistence ids on the host's agent.
  std::set<std::string> VolumesOn(const std::string& host) const;

  const Export& cluster;
  std::map<std::string, IndexedApp> apps;
  std::map<std::string, const json::Value*> agents;
  std::map<std::string, const json::Value*> jobs;
  std::map<std::string, const json::Value*> down_machines;
};

// The three states that the progress of a migration is derived from.
struct Migration {
  ClusterIndex file;
  ClusterIndex old;
  ClusterIndex current;
};

// True if the dotted `version` is at least major.minor.
bool IsAtLeast(absl::string_view version, int major, int minor);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_PROGRESS_CLUSTER_INDEX_H_
