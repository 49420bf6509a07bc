// `mesos migrate check-settings`.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_SETTINGS_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_SETTINGS_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void MigrateCheckSettings(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_SETTINGS_COMMAND_H_
