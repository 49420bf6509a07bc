#include "prod/cmd/haproxy/master_process.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "prod/platform/process/process.h"

namespace quorate::prod {
namespace {

// The environment is empty: this program's may hold Marathon's password. The
// process gets `descriptor` as its descriptor `number`.
absl::StatusOr<pid_t> StartSession(const std::string& directory,
                                   std::vector<std::string> arguments,
                                   const UniqueFd& descriptor, int number) {
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  char* environment[] = {nullptr};
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, descriptor.get(), number);
  posix_spawn_file_actions_addchdir_np(&files, directory.c_str());
  posix_spawn_file_actions_addclosefrom_np(&files, 3);
  pid_t pid = 0;
  const int error =
      posix_spawn(&pid, argv[0], &files, &attributes, argv.data(), environment);
  posix_spawn_file_actions_destroy(&files);
  posix_spawnattr_destroy(&attributes);
  if (error != 0) return ErrnoStatus(error, "cannot start " + arguments[0]);
  return pid;
}

// Returns a pipe that leads to our standard output. HAProxy replaces the flags
// of the descriptor that it logs to, so ours would lose O_APPEND and become
// non-blocking. The copying process outlives this program as HAProxy does, and
// ends with the pipe.
absl::StatusOr<UniqueFd> OpenLogPipe() {
  int ends[2] = {};
  if (pipe2(ends, O_CLOEXEC) != 0) return ErrnoStatus(errno, "pipe2");
  const UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  RETURN_IF_ERROR(
      StartSession("/", {"/bin/cat"}, reader, STDIN_FILENO).status());
  return writer;
}

// A pid may be reused; with the start time and the boot it names one process.
absl::StatusOr<UniqueFd> Record(pid_t pid, io::Disk& disk,
                                const std::string& pid_file) {
  ASSIGN_OR_RETURN(const ProcessStat stat, ReadProcessStat(pid));
  RETURN_IF_ERROR(disk.WriteFileDurably(
      pid_file, absl::StrCat(pid, "\n", stat.start_time, "\n", BootId())));
  return OpenProcess(pid, stat.start_time);
}

}  // namespace

absl::StatusOr<std::unique_ptr<MasterProcess>> MasterProcess::Spawn(
    EventLoop* loop, io::Disk& disk, const std::string& pid_file,
    const std::string& directory, std::vector<std::string> arguments,
    std::function<void()> on_exit) {
  ASSIGN_OR_RETURN(const UniqueFd log, OpenLogPipe());
  ASSIGN_OR_RETURN(
      const pid_t pid,
      StartSession(directory, std::move(arguments), log, STDOUT_FILENO));
  absl::StatusOr<UniqueFd> process = Record(pid, disk, pid_file);
  if (!process.ok()) {
    kill(pid, SIGKILL);
    Retry([&] { return waitpid(pid, nullptr, 0); });
    return process.status();
  }
  return std::make_unique<MasterProcess>(loop, pid, *std::move(process),
                                         std::move(on_exit));
}

absl::StatusOr<std::unique_ptr<MasterProcess>> MasterProcess::Adopt(
    EventLoop* loop, io::Disk& disk, const std::string& pid_file,
    std::function<void()> on_exit) {
  ASSIGN_OR_RETURN(const std::string text, disk.ReadFile(pid_file));
  const std::vector<absl::string_view> lines =
      absl::StrSplit(text, absl::MaxSplits('\n', 2));
  pid_t pid = 0;
  uint64_t start_time = 0;
  if (lines.size() != 3 || !absl::SimpleAtoi(lines[0], &pid) ||
      !absl::SimpleAtoi(lines[1], &start_time) || lines[2] != BootId()) {
    return absl::NotFoundError("the server has not run since the last boot");
  }
  ASSIGN_OR_RETURN(UniqueFd process, OpenProcess(pid, start_time));
  ASSIGN_OR_RETURN(const ProcessStat stat, ReadProcessStat(pid));
  if (stat.zombie()) return absl::NotFoundError("the server has exited");
  return std::make_unique<MasterProcess>(loop, pid, std::move(process),
                                         std::move(on_exit));
}

MasterProcess::MasterProcess(EventLoop* loop, pid_t pid, UniqueFd process,
                             std::function<void()> on_exit)
    : pid_(pid), process_(std::move(process)) {
  watch_ =
      std::make_unique<FdWatch>(loop, process_.get(), EPOLLIN,
                                [this, on_exit = std::move(on_exit)](uint32_t) {
                                  // This fails for an adopted process that is
                                  // not a child.
                                  waitpid(pid_, nullptr, WNOHANG);
                                  watch_.reset();
                                  on_exit();
                                });
}

void MasterProcess::Signal(int signal) const {
  const absl::Status status = SignalProcess(process_, signal);
  LOG_IF(WARNING, !status.ok())
      << "failed to signal process " << pid_ << ": " << status.message();
}

}  // namespace quorate::prod
