#include "core/cli/commands/instances/task_pipe.h"

#include <chrono>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/host_tools.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kPipeProgressInterval = std::chrono::seconds(2);

}  // namespace

absl::StatusOr<uint64_t> RunPipe(Session& session, TaskSession& remote,
                                 const TaskSummary& task,
                                 const TaskPipe& pipe) {
  const bool sends = pipe.direction == TaskPipe::Direction::kToTask;
  TaskSession::Streams streams = {.input = sends ? io::kStdin : -1};
  std::unique_ptr<PipedProgram> local;
  if (!pipe.program.empty()) {
    ASSIGN_OR_RETURN(local,
                     session.shell().tools().StartPiped(
                         pipe.program, sends ? io::kStdout : io::kStdin));
    (sends ? streams.input : streams.output) = local->pipe();
  }
  uint64_t bytes = 0;
  streams.on_copied = [&, shown = session.clock().Now()](size_t count) mutable {
    bytes += count;
    if (session.clock().Now() - shown < kPipeProgressInterval) return;
    shown = session.clock().Now();
    session.Note(absl::StrCat(bytes >> 20, " MiB copied"));
  };
  const absl::StatusOr<int> code = remote.Run(task, pipe.command, streams);
  bool has_succeeded_here = true;
  if (local != nullptr) {
    ASSIGN_OR_RETURN(has_succeeded_here,
                     local->Finish(/*kills=*/sends && code.value_or(1) != 0));
  }
  // Cancelled means that the local program has stopped reading.
  if (!code.ok() && !absl::IsCancelled(code.status())) return code.status();
  if (code.value_or(1) == 0 && has_succeeded_here) return bytes;
  return absl::AbortedError("the copy did not complete");
}

}  // namespace quorate::cli::commands
