// mesos version: the versions of this program and of a cluster's daemons.

#ifndef QUORATE_PROD_CMD_MESOS_VERSION_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_VERSION_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void ShowVersion(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_VERSION_COMMAND_H_
