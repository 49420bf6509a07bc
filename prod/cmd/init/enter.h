// Starts a further process in a running container. See
// prod/containers/runc/exec_plan.h for the interface.

#ifndef QUORATE_PROD_CMD_INIT_ENTER_H_
#define QUORATE_PROD_CMD_INIT_ENTER_H_

namespace quorate::prod {

// Returns the exit code, unless it executes the command line `runtime`.
int EnterContainer(const char* plan_file, char** runtime);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_INIT_ENTER_H_
