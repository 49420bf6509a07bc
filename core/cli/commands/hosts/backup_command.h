// `mesos backup`.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// The part of a backup that only a cluster from `mesos init` has, and its keys.
inline constexpr char kKeysPart[] = "the keys";
inline constexpr char kSharedFilesKey[] = "shared";
inline constexpr char kClusterNetworkKey[] = "cluster_network";
// The flag files that the operator has added, as lines for people.
inline constexpr char kAddedSettingsKey[] = "added_settings";

void BackUpCluster(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_COMMAND_H_
