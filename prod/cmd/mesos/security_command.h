// `mesos security`: makes the files of a secured cluster.

#ifndef QUORATE_PROD_CMD_MESOS_SECURITY_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_SECURITY_COMMAND_H_

#include <string>
#include <vector>

namespace quorate::prod {

// `arguments` follow the word "security".
[[noreturn]] void RunSecurityCommand(const std::vector<std::string>& arguments);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SECURITY_COMMAND_H_
