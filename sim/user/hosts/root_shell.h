// Root's shell on a JoinedHost, with the host's service manager and programs.

#ifndef QUORATE_SIM_USER_HOSTS_ROOT_SHELL_H_
#define QUORATE_SIM_USER_HOSTS_ROOT_SHELL_H_

#include <functional>
#include <memory>
#include <string>

#include "sim/user/hosts/joined_host.h"
#include "sim/user/shell/simulated_shell.h"

namespace quorate::sim {

// Runs `command` in `process` until the result is destroyed. It appends both
// streams to `output`, which is also the message of an error. The status 2 is
// InvalidArgument.
std::shared_ptr<void> StartAsRoot(JoinedHost& host, Process& process,
                                  std::function<void(SimulatedShell&)> command,
                                  std::string& output, JoinedHost::Done done);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_HOSTS_ROOT_SHELL_H_
