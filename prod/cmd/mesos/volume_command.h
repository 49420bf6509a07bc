// `mesos volume`.

#ifndef QUORATE_PROD_CMD_MESOS_VOLUME_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_VOLUME_COMMAND_H_

#include <string>
#include <vector>

#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

void RunVolumeCommand(Session& session);

// A table of the volumes of an app or a pod, with their usage. Empty without
// any.
std::vector<std::string> VolumeLinesOf(Session& session, const std::string& id);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_VOLUME_COMMAND_H_
