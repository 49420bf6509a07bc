// `mesos backup`.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_COMMAND_H_

#include <string>
#include <vector>

#include "core/registry/registrar.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

// The part of a backup that only a cluster from `mesos init` has, and its keys.
inline constexpr char kKeysPart[] = "the keys";
inline constexpr char kSharedFilesKey[] = "shared";
inline constexpr char kClusterNetworkKey[] = "cluster_network";
// The flag files that the operator has added, as lines for people.
inline constexpr char kAddedSettingsKey[] = "added_settings";

struct BackedUpFrameworks {
  bool marathon = true;
  bool chronos = true;
};
struct ClusterBackup {
  std::string bytes;
  std::vector<std::string> part_names;
  registry::RegistryState registry;
};
// `addition` changes only the backup's copy of the registry, and may be empty.
ClusterBackup MakeBackup(Session& session, BackedUpFrameworks with,
                         const registry::Operation& addition);

void BackUpCluster(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_COMMAND_H_
