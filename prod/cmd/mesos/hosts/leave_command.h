// `mesos leave`.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_LEAVE_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_LEAVE_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void LeaveCluster(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_LEAVE_COMMAND_H_
