// `mesos init` and `mesos join`.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_JOIN_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_JOIN_COMMANDS_H_

#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

void InitCluster(Session& session);
void JoinCluster(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_JOIN_COMMANDS_H_
