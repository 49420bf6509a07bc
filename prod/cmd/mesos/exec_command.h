// `mesos exec`.

#ifndef QUORATE_PROD_CMD_MESOS_EXEC_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_EXEC_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void Exec(Session& session);
// `mesos run`.
void RunJobOrService(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_EXEC_COMMAND_H_
