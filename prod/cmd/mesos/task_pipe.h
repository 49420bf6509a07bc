// A stream between a program on this machine and a command inside a task.

#ifndef QUORATE_PROD_CMD_MESOS_TASK_PIPE_H_
#define QUORATE_PROD_CMD_MESOS_TASK_PIPE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/cmd/mesos/task_session.h"

namespace quorate::prod {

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
                                 const cli::TaskSummary& task,
                                 const TaskPipe& pipe);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_TASK_PIPE_H_
