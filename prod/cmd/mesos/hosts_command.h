// `mesos hosts`: the hosts that have joined, join tokens, and renewal.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void RunHostsCommand(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_COMMAND_H_
