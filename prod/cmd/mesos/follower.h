// `mesos follow --follower=PROJECT`: the task that Marathon runs for a project
// with a source. This prepares its process; core/cli/deploy has its logic.

#ifndef QUORATE_PROD_CMD_MESOS_FOLLOWER_H_
#define QUORATE_PROD_CMD_MESOS_FOLLOWER_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// Without that flag, this is the user's command.
void FollowOrServe(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_FOLLOWER_H_
