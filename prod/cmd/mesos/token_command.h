// `mesos security token`: access tokens for scripts.

#ifndef QUORATE_PROD_CMD_MESOS_TOKEN_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_TOKEN_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// Runs `mesos security`, of which only `token` needs a session.
void RunTokenOrSecurityCommand(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_TOKEN_COMMAND_H_
