// `mesos migrate`: the steps that move a Mesos installation to this cluster.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_MIGRATE_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_MIGRATE_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// Runs the step that the command line names. The step parses the whole command
// line, so its own name is its first word.
void Migrate(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_MIGRATE_COMMAND_H_
