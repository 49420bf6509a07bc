// The process of a ForkServer (prod/platform/process/fork_server.h).

#ifndef QUORATE_PROD_CMD_CONTAINERIZER_SERVE_FORKS_H_
#define QUORATE_PROD_CMD_CONTAINERIZER_SERVE_FORKS_H_

#include "prod/platform/process/fork_plan.h"

namespace quorate::prod {

// Answers requests until the socket closes, and returns the exit code. Each
// child calls `supervise` once it has started its program.
int ServeForks(SupervisorMain supervise);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_CONTAINERIZER_SERVE_FORKS_H_
