// `mesos migrate import`: creates an export's definitions in this cluster.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_IMPORT_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_IMPORT_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void MigrateImport(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_IMPORT_COMMAND_H_
