// The schedules of the cluster's own backups. A backup needs the keys of a
// master host, so `mesos backup` takes it there, and reports it here.

#ifndef QUORATE_CORE_MASTER_PROBLEMS_CLUSTER_BACKUPS_H_
#define QUORATE_CORE_MASTER_PROBLEMS_CLUSTER_BACKUPS_H_

#include <string>

#include "core/master/problems/checks.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

// True if the stored schedule names that secret.
bool ClusterBackupsNeed(const registry::RegistryState& state,
                        const std::string& secret);

void AddOverdueBackups(Context& context, ProblemList& out);
void AddBackupScheduleRoutes(Dispatch& dispatch, Context& context);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_PROBLEMS_CLUSTER_BACKUPS_H_
