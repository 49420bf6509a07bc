// `mesos export`: writes a cluster to a file.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_EXPORT_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_EXPORT_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void ExportCluster(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_EXPORT_COMMAND_H_
