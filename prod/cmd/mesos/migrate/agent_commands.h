// The steps of `mesos migrate` that move an agent and its resident instances.

#ifndef QUORATE_PROD_CMD_MESOS_MIGRATE_AGENT_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_MIGRATE_AGENT_COMMANDS_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void MigrateAdoptAgent(Session& session);
void MigrateAdoptInstances(Session& session);
void MigrateReturnAgent(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MIGRATE_AGENT_COMMANDS_H_
