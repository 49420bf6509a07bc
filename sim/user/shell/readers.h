// `mesos logs` and `mesos stats` are part of prod/. These commands connect the
// same parts of core/, for the running instances of services.

#ifndef QUORATE_SIM_USER_SHELL_READERS_H_
#define QUORATE_SIM_USER_SHELL_READERS_H_

#include "core/cli/commands/session.h"

namespace quorate::sim::stack {

// Prints each piece of output after the id of its task.
void ReadLogs(cli::commands::Session& session);
void ReadUsage(cli::commands::Session& session);

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SHELL_READERS_H_
