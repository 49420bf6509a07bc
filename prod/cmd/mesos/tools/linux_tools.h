// The calls to Linux and to other programs that some commands of `mesos` need.

#ifndef QUORATE_PROD_CMD_MESOS_TOOLS_LINUX_TOOLS_H_
#define QUORATE_PROD_CMD_MESOS_TOOLS_LINUX_TOOLS_H_

#include <memory>

#include "core/cli/commands/host_tools.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// `loop` outlives the result.
std::unique_ptr<cli::commands::HostTools> NewLinuxTools(EventLoop& loop);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_TOOLS_LINUX_TOOLS_H_
