// `mesos drain`.

#ifndef QUORATE_PROD_CMD_MESOS_DRAIN_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_DRAIN_COMMAND_H_

#include <optional>
#include <string>

#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

void Drain(Session& session);

// Fails if the agent has a volume.
void RequireNoVolumes(Session& session, const std::string& agent_id);
// Does what `mesos drain AGENT --wait=TIME` does.
void EmptyAgent(Session& session, const std::string& agent_id,
                std::optional<io::Duration> wait);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_DRAIN_COMMAND_H_
