// Small jobs that mesos-executor does in containers of their own.

#ifndef QUORATE_PROD_CMD_EXECUTOR_HELPERS_H_
#define QUORATE_PROD_CMD_EXECUTOR_HELPERS_H_

#include <string>
#include <vector>

namespace quorate::prod {

// All take the arguments after the subcommand and return the exit code.

// `mesos-executor probe PORT [HTTP_PATH]` probes a port of the loopback
// address. It prints the HTTP status, 0 for a TCP connection, or an error.
int ProbeMain(const std::vector<std::string>& arguments);

// `mesos-executor relay STREAMS MAX_BYTES MAX_FILES SUFFIX` copies descriptor 0
// to the file stdout in the working directory and, if STREAMS is 2, descriptor
// 1 to the file stderr. The real path of that directory must end with SUFFIX,
// which proves that no link of a task's has redirected it. Further arguments
// name a log driver: `none`, or those of ParseLogDaemon.
int RelayMain(const std::vector<std::string>& arguments);

// `mesos-executor stand-in WORK_DIR RUNTIME_DIR` waits for the end of its
// standard input, a pipe, and then stands in for the agent with those
// directories (core/framework/executor/stand_in.h).
int StandInMain(const std::vector<std::string>& arguments);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_EXECUTOR_HELPERS_H_
