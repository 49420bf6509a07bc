// A stream between a program on this machine and a command inside a task.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_TASK_PIPE_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_TASK_PIPE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/commands/instances/task_session.h"

namespace quorate::cli::commands {

struct TaskPipe {
  enum class Direction { kToTask, kFromTask };

  Direction direction = Direction::kToTask;
  // If it is empty, this process's standard input or output is the other end.
  std::vector<std::string> program;
  launch_spec::ExecRequest command;
};

// Shows the progress on standard error, and returns the number of bytes. It
// succeeds only if both ends have.
absl::StatusOr<uint64_t> RunPipe(Session& session, TaskSession& remote,
                                 const TaskSummary& task, const TaskPipe& pipe);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_TASK_PIPE_H_
