// Asks the masters that a backup names whether they still run. A restore beside
// one of them would make two clusters with the same keys, addresses and jobs.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_OLD_MASTERS_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_OLD_MASTERS_H_

#include <string>

#include "core/backup/registry_backup.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

// Both fail the command if a master of the backup's cluster answers. Another
// cluster at an old address is no obstacle, and neither is silence.

// For a cluster from `mesos init`, whose masters have certificates from the
// authority in `authority_file`.
void RequireMasterHostsOff(Session& session,
                           const backup::RegistryBackup& backup,
                           const std::string& authority_file);
// For a cluster that was set up by hand, whose backup names only its leader.
void RequireLastLeaderOff(Session& session,
                          const backup::RegistryBackup& backup);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_OLD_MASTERS_H_
