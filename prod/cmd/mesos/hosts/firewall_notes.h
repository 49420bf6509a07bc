// Tells the user of `mesos init` or `mesos join` what the host's firewall
// blocks.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_FIREWALL_NOTES_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_FIREWALL_NOTES_H_

#include <string>

#include "prod/cmd/mesos/hosts/services.h"
#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// Waits for the agent's trial of the firewall, so the agent must be registered.
void NoteFirewall(Session& session, const std::string& name,
                  const HostPlan& plan);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_FIREWALL_NOTES_H_
