// `mesos migrate check`: lists what stands in the way of a migration.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_CHECK_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_CHECK_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void MigrateCheck(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_CHECK_COMMAND_H_
