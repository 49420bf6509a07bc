// `mesos jobs`.

#ifndef QUORATE_PROD_CMD_MESOS_JOBS_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_JOBS_COMMAND_H_

#include <string>
#include <vector>

namespace quorate::prod {

// `words` are the command line without the word "jobs".
[[noreturn]] void RunJobsCommand(const std::vector<std::string>& words);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_JOBS_COMMAND_H_
