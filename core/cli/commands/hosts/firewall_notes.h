// Tells the user of `mesos init` or `mesos join` what the host's firewall
// blocks.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_FIREWALL_NOTES_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_FIREWALL_NOTES_H_

#include <string>

#include "core/cli/commands/hosts/services.h"
#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Waits for the agent's trial of the firewall, so the agent must be registered.
void NoteFirewall(Session& session, const std::string& name,
                  const HostPlan& plan);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_FIREWALL_NOTES_H_
