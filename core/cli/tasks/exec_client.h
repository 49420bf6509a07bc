// The client behind `mesos exec`.

#ifndef QUORATE_CORE_CLI_TASKS_EXEC_CLIENT_H_
#define QUORATE_CORE_CLI_TASKS_EXEC_CLIENT_H_

#include "core/cli/tasks/input_upload.h"
#include "core/exec/exec_client.h"

namespace quorate::cli {

using exec::ExecClient;

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_EXEC_CLIENT_H_
