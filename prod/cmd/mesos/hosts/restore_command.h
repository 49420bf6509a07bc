// `mesos restore`.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_RESTORE_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_RESTORE_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void RestoreCluster(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_RESTORE_COMMAND_H_
