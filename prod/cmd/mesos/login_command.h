// `mesos login`, which gives this machine a profile for a secured cluster.

#ifndef QUORATE_PROD_CMD_MESOS_LOGIN_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_LOGIN_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void LogIn(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_LOGIN_COMMAND_H_
