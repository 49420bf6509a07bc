// The service manager of a simulated host, for the real settings::Updater.
//
// Programs refuse the value "invalid". With "hangs" they start and do nothing,
// and with "hangs-on-HOST" they do so only on that host.

#ifndef QUORATE_SIM_USER_HOSTS_MODEL_DAEMONS_H_
#define QUORATE_SIM_USER_HOSTS_MODEL_DAEMONS_H_

#include <memory>
#include <string>

#include "core/hosts/settings/updater.h"
#include "sim/user/hosts/joined_host.h"

namespace quorate::sim {

// Sets the unit's entry of `running_flags` from the host's file. Returns
// whether the program works with those values.
bool LoadSettings(JoinedHost& host, JoinedHost::Unit unit);

// Returns the updater, which also owns the renewer that carries its messages.
std::shared_ptr<void> WithUpdater(JoinedHost& host, Process& process,
                                  std::shared_ptr<hosts::Renewer> renewer);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_HOSTS_MODEL_DAEMONS_H_
