// `mesos keys`; see core/master/hosts/key_rotation.h.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_KEYS_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_KEYS_COMMAND_H_

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

void ManageKeys(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_KEYS_COMMAND_H_
