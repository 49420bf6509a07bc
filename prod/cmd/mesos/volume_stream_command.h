// The commands that copy data between this machine and a named volume.

#ifndef QUORATE_PROD_CMD_MESOS_VOLUME_STREAM_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_VOLUME_STREAM_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// `mesos volume`, with the verbs import and export.
void RunVolumeCommandWithStreams(Session& session);
// `mesos deploy`, which may fill volumes from a project's directories.
void DeployWithImports(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_VOLUME_STREAM_COMMAND_H_
