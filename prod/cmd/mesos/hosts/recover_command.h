// `mesos recover`; see core/log/hosts/majority_recovery.h.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_RECOVER_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_RECOVER_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void RecoverCluster(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_RECOVER_COMMAND_H_
