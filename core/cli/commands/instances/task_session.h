// Runs commands inside tasks, connected to this process's terminal or pipes.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_TASK_SESSION_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_TASK_SESSION_H_

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/exec/exec_client.h"
#include "core/protocol/launch_spec/exec_request.h"

namespace quorate::cli::commands {

// A running task of `query`. `container` selects one of a pod, and may be
// empty.
TaskSummary ChooseTask(Session& session, const TaskQuery& query,
                       const std::string& container);

// Takes over the signals that end a command, so it precedes session.Parse(). A
// thread may stay blocked on a stream, so the process must exit before this
// object is destroyed.
class TaskSession {
 public:
  struct Streams {
    int input = -1;  // Needs any earlier input to have been read to its end.
    int output = io::kStdout;
    bool tty = false;
    // If set, it gets both output streams, and nothing is written.
    std::function<void(io::Stdio::Stream, absl::string_view)> on_output;
    // Gets the size of each piece of the input and of the standard output.
    std::function<void(size_t)> on_copied = [](size_t) {};
  };

  explicit TaskSession(Session& session);

  // Returns the exit status as a shell reports it. A signal to this process
  // ends the command, and counts as a signal to it.
  absl::StatusOr<int> Run(const TaskSummary& task,
                          const launch_spec::ExecRequest& request,
                          Streams streams);

  // For `on_output`. Run returns once all has been written, or with Cancelled
  // if the reader has gone. A slow reader holds up only the command.
  void Write(int fd, absl::string_view bytes);

 private:
  struct Output {
    int fd;
    std::string bytes = {};
    absl::Status result = {};
  };

  void MakeTerminalRaw();
  void ReadInput();
  void OnOutput(io::Stdio::Stream stream, absl::string_view bytes);
  void WriteNext();
  void OnWritten(const Output& output);
  // After a signal or a failed write, Run does not wait for the output.
  void Abandon(const absl::StatusOr<int>& result);
  void OnSignal(io::Terminal::Signal signal);
  void End(const absl::StatusOr<int>& wait_status);

  Session& session_;
  Streams streams_;
  std::optional<exec::ExecClient> client_;
  std::optional<absl::StatusOr<int>> result_;
  std::unique_ptr<io::WorkQueue> work_queue_;
  bool reading_ = false;
  absl::StatusOr<std::string> input_;
  std::deque<Output> unwritten_;
  std::optional<Output> writing_;  // The output queue owns it.
  size_t unwritten_bytes_ = 0;     // In these two.
  bool is_abandoned_ = false;
  std::unique_ptr<io::WorkQueue> output_queue_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_TASK_SESSION_H_
