#include "prod/cmd/mesos/task_pipe.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kPipeProgressInterval = std::chrono::seconds(2);

struct PipedProgram {
  pid_t pid = 0;
  UniqueFd pipe;
};

// The pipe replaces `stream`, the program's standard input or output.
absl::StatusOr<PipedProgram> SpawnPiped(std::vector<std::string> words,
                                        int stream) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return ErrnoStatus(errno, "pipe");
  const UniqueFd theirs(ends[stream]);
  PipedProgram program = {.pipe = UniqueFd(ends[1 - stream])};
  std::vector<char*> argv(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i) argv[i] = words[i].data();
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, theirs.get(), stream);
  const int error = posix_spawnp(&program.pid, argv[0], &actions, nullptr,
                                 argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return ErrnoStatus(error, "cannot run " + words[0]);
  return program;
}

}  // namespace

absl::StatusOr<uint64_t> RunPipe(Session& session, TaskSession& remote,
                                 const cli::TaskSummary& task,
                                 const TaskPipe& pipe) {
  const bool sends = pipe.direction == TaskPipe::Direction::kToTask;
  TaskSession::Streams streams = {.input = sends ? STDIN_FILENO : -1};
  absl::StatusOr<PipedProgram> local = PipedProgram();
  if (!pipe.program.empty()) {
    local = SpawnPiped(pipe.program, sends ? STDOUT_FILENO : STDIN_FILENO);
    if (!local.ok()) return local.status();
    (sends ? streams.input : streams.output) = local->pipe.get();
  }
  uint64_t bytes = 0;
  streams.on_copied = [&, shown = session.clock().Now()](size_t count) mutable {
    bytes += count;
    if (session.clock().Now() - shown < kPipeProgressInterval) return;
    shown = session.clock().Now();
    session.Note(absl::StrCat(bytes >> 20, " MiB copied"));
  };
  const absl::StatusOr<int> code = remote.Run(task, pipe.command, streams);
  int local_status = 0;
  if (local->pid != 0) {
    if (sends && code.value_or(1) != 0) kill(local->pid, SIGKILL);
    local->pipe = UniqueFd();
    if (waitpid(local->pid, &local_status, 0) < 0)
      return ErrnoStatus(errno, pipe.program[0]);
  }
  // Cancelled means that the local program has stopped reading.
  if (!code.ok() && !absl::IsCancelled(code.status())) return code.status();
  if (code.value_or(1) == 0 && local_status == 0) return bytes;
  return absl::AbortedError("the copy did not complete");
}

}  // namespace quorate::prod
