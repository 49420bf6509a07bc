// `mesos migrate status` and `mesos migrate jobs`.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_MOVE_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_MOVE_COMMANDS_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void MigrateStatus(Session& session);
void MigrateJobs(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_MOVE_COMMANDS_H_
