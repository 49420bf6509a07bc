// `mesos logs` and `mesos exec`.

#ifndef QUORATE_PROD_CMD_MESOS_TASK_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_TASK_COMMANDS_H_

#include <string>
#include <vector>

namespace quorate::prod {

// `command` is "logs" or "exec"; `arguments` are the rest of the command line.
[[noreturn]] void RunTaskCommand(const std::string& command,
                                 const std::vector<std::string>& arguments);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_TASK_COMMANDS_H_
