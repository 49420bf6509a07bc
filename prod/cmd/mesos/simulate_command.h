// `mesos simulate`. The simulator is a program of its own, which has no access
// to the real network.

#ifndef QUORATE_PROD_CMD_MESOS_SIMULATE_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_SIMULATE_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// Replaces this process with mesos-simulate.
void Simulate(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SIMULATE_COMMAND_H_
