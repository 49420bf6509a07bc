#include "prod/options/ip_discovery.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "absl/strings/str_cat.h"
#include "core/flags/text.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

extern char** environ;

namespace quorate::options {
namespace {

constexpr size_t kMaxOutputBytes = 4096;

// Starts the shell in a process group of its own.
absl::StatusOr<pid_t> Spawn(std::string command, int output) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null",
                                   O_RDONLY, 0);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  std::string shell = "/bin/sh";
  std::string option = "-c";
  char* argv[] = {shell.data(), option.data(), command.data(), nullptr};
  pid_t pid = 0;
  const int error =
      posix_spawn(&pid, argv[0], &actions, &attributes, argv, environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return prod::ErrnoStatus(error, shell);
  return pid;
}

// Returns the wait status of the child, which is reaped in any case.
absl::StatusOr<int> AwaitExit(pid_t pid, std::chrono::milliseconds timeout) {
  absl::Status failure;
  const prod::UniqueFd process(
      static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  pollfd exited = {.fd = process.get(), .events = POLLIN};
  if (!process) {
    failure = prod::ErrnoStatus(errno, "pidfd_open");
  } else if (prod::Retry([&] {
               return poll(&exited, 1, static_cast<int>(timeout.count()));
             }) <= 0) {
    failure = absl::DeadlineExceededError(absl::StrCat(
        "the command did not finish within ", timeout.count(), " ms"));
  }
  if (!failure.ok()) kill(-pid, SIGKILL);
  int status = 0;
  if (prod::Retry([&] { return waitpid(pid, &status, 0); }) < 0) {
    return prod::ErrnoStatus(errno, "waitpid");
  }
  if (!failure.ok()) return failure;
  return status;
}

}  // namespace

absl::StatusOr<std::string> DiscoverIp(const std::string& command,
                                       std::chrono::milliseconds timeout) {
  // Non-blocking: a command that floods the pipe fails instead of hanging, and
  // a daemon that inherits it does not hold up the read.
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) {
    return prod::ErrnoStatus(errno, "pipe");
  }
  const prod::UniqueFd read_end(ends[0]);
  const prod::UniqueFd write_end(ends[1]);
  ASSIGN_OR_RETURN(const pid_t pid, Spawn(command, write_end.get()));
  ASSIGN_OR_RETURN(const int status, AwaitExit(pid, timeout));

  char output[kMaxOutputBytes + 1];
  const ssize_t size = read(read_end.get(), output, sizeof(output));
  if (size > static_cast<ssize_t>(kMaxOutputBytes)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the command printed more than ", kMaxOutputBytes, " bytes"));
  }
  if (status != 0) {
    return absl::InvalidArgumentError(
        WIFEXITED(status)
            ? absl::StrCat("the command exited with ", WEXITSTATUS(status))
            : absl::StrCat("the command died of signal ", WTERMSIG(status)));
  }
  if (size <= 0)
    return absl::InvalidArgumentError("the command printed nothing");
  return std::string(flags::Trim(absl::string_view(output, size)));
}

}  // namespace quorate::options
