// `mesos apps` and `mesos deploy`.

#ifndef QUORATE_PROD_CMD_MESOS_MARATHON_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_MARATHON_COMMANDS_H_

#include <string>
#include <vector>

namespace quorate::prod {

// `command` is "apps" or "deploy"; `arguments` are the rest of the command
// line.
[[noreturn]] void RunMarathonCommand(const std::string& command,
                                     const std::vector<std::string>& arguments);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_MARATHON_COMMANDS_H_
