// mesos-containerizer: the supervisor of one container. See
// prod/platform/process/supervision.h for its interface.
//
// One runs for every container, so it loads no C++ library and no logging.

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <span>

#include "prod/cmd/containerizer/kept_mounts.h"
#include "prod/cmd/containerizer/log_pipes.h"
#include "prod/cmd/containerizer/serve_forks.h"
#include "prod/platform/process/fork_request.h"
#include "prod/platform/process/supervision.h"
#include "prod/platform/runtime/helper_version.h"

namespace quorate::prod {
namespace {

constexpr int kNoStatus = -1;
// A child that is adopted raises no signal, so killing also has to poll.
constexpr int kKillIntervalMs = 100;
constexpr int kDrainTimeoutMs = 2000;  // For each pipe.

// Empty if the file cannot be read.
template <size_t kSize>
void ReadText(int directory, const char* path, char (&text)[kSize]) {
  const int fd = openat(directory, path, O_RDONLY | O_CLOEXEC);
  const ssize_t n = fd < 0 ? 0 : read(fd, text, kSize - 1);
  text[n > 0 ? n : 0] = '\0';
  if (fd >= 0) close(fd);
}

// 0 if `text` does not start with a pid.
pid_t ParsePid(const char* text) {
  const long pid = strtol(text, nullptr, 10);
  return pid > 0 && pid <= INT_MAX ? static_cast<pid_t>(pid) : 0;
}

// Their own children are adopted by this process and die in the next round. A
// child's pid cannot be reused before it is reaped here.
void KillChildren() {
  if (getpid() == 1) {
    kill(-1, SIGKILL);  // Everything in this pid namespace.
    return;
  }
  DIR* const proc = opendir("/proc");
  if (proc == nullptr) return;
  while (const dirent* entry = readdir(proc)) {
    const pid_t pid = ParsePid(entry->d_name);
    siginfo_t info;
    // Succeeds only for a child.
    if (pid > 0 &&
        waitid(P_PID, pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0) {
      kill(pid, SIGKILL);
    }
  }
  closedir(proc);
}

class Supervisor {
 public:
  // `logs` may be null.
  Supervisor(pid_t child, LogPipes* logs, std::span<const char* const> kept)
      : main_(child), logs_(logs) {
    // Checked first, because a new descriptor could take this number.
    if (fcntl(kSupervisorOwnerFd, F_GETFD) >= 0) owner_ = kSupervisorOwnerFd;
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGTERM);
    signals_ = signalfd(-1, &signals, SFD_NONBLOCK);
    mounts_.emplace(child, kept);
  }

  // Waits until the runtime has handed the main process over.
  void AwaitRuntime(const char* pid_file) {
    int status = 0;
    while (waitpid(main_, &status, WNOHANG) == 0) {
      if (killing_) KillChildren();
      Sleep();
      ReadSignals();
    }
    char text[32];
    ReadText(AT_FDCWD, pid_file, text);
    main_ = status == 0 ? ParsePid(text) : 0;
    if (main_ == 0) {
      const int failure[] = {kRuntimeFailed, status};
      (void)!write(kSupervisorReportFd, failure, sizeof(failure));
      status_ = status == 0 ? kNoStatus : status;
      killing_ = true;
    }
    close(kSupervisorReportFd);
  }

  // Returns the main process's wait status once no descendant is left.
  int Run() {
    for (;;) {
      // In this order, so that a SIGTERM which preceded an exit is not missed.
      if (!Reap()) return status_;
      const bool got_signal = ReadSignals();
      if (status_ != kNoStatus && !draining_) killing_ = true;
      if (killing_) KillChildren();
      if (!got_signal) Sleep();
    }
  }

 private:
  // False when there is no child left.
  bool Reap() {
    for (;;) {
      int status = 0;
      const pid_t pid = waitpid(-1, &status, WNOHANG);
      if (pid <= 0) return pid == 0;
      if (pid == main_ && status_ == kNoStatus) status_ = status;
    }
  }

  bool ReadSignals() {
    bool any = false;
    signalfd_siginfo info;
    while (read(signals_, &info, sizeof(info)) == sizeof(info)) {
      any = true;
      if (info.ssi_signo == SIGTERM) draining_ = true;
    }
    return any;
  }

  void Sleep() {
    const pollfd none = {-1, 0, 0};
    pollfd fds[] = {{signals_, POLLIN, 0},
                    {owner_, POLLIN, 0},
                    logs_ != nullptr ? logs_->input(0) : none,
                    logs_ != nullptr ? logs_->input(1) : none,
                    mounts_->changes()};
    const bool repeats = killing_ || signals_ < 0 || mounts_->is_incomplete();
    poll(fds, 5, repeats ? kKillIntervalMs : -1);
    if (fds[4].revents != 0 || mounts_->is_incomplete()) mounts_->Restore();
    for (const int stream : {0, 1}) {
      if (fds[2 + stream].revents != 0) logs_->Copy(stream);
    }
    if (fds[1].revents == 0) return;
    owner_ = -1;
    killing_ = true;
  }

  pid_t main_;
  LogPipes* const logs_;
  std::optional<KeptMounts> mounts_;
  int owner_ = -1;
  int signals_ = -1;
  int status_ = kNoStatus;
  bool draining_ = false;
  bool killing_ = false;
};

// On a full disk the file stays empty, and a parent falls back on the status of
// this process.
void WriteStatus(const char* path, int status) {
  const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW, 0644);
  if (fd < 0) return;
  dprintf(fd, "%d\n", status);
  close(fd);
}

void AwaitEmptyPipe(int fd) {
  struct stat info;
  if (fstat(fd, &info) != 0 || !S_ISFIFO(info.st_mode)) return;
  for (int ms = 0; ms < kDrainTimeoutMs; ++ms) {
    int bytes = 0;
    pollfd no_reader = {fd, 0, 0};
    if (ioctl(fd, FIONREAD, &bytes) != 0 || bytes == 0 ||
        poll(&no_reader, 1, 1) > 0) {
      return;
    }
  }
}

int EndLike(int status) {
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  const rlimit no_core = {0, 0};
  setrlimit(RLIMIT_CORE, &no_core);
  sigset_t fatal;
  sigemptyset(&fatal);
  sigaddset(&fatal, WTERMSIG(status));
  sigprocmask(SIG_UNBLOCK, &fatal, nullptr);
  kill(getpid(), WTERMSIG(status));
  return 128 + WTERMSIG(status);  // Pid 1 cannot kill itself.
}

int Supervise(int argc, const char* const* argv) {
  std::optional<LogPipes> logs = LogPipes::FromOption(argc > 1 ? argv[1] : "");
  if (logs.has_value()) {
    --argc;
    ++argv;
  }
  std::span<const char* const> kept;
  if (argc > 3 && std::strcmp(argv[3], kKeepOption) == 0) {
    kept = {argv + 4, argv + argc};
    argc = 3;
  }
  if (argc < 3 || argc > 4 || ParsePid(argv[1]) == 0) {
    fprintf(stderr,
            "%s supervises one container. It is started by mesos-agent and "
            "not meant to be run by hand.\n",
            kSupervisorName);
    return EXIT_FAILURE;
  }
  Supervisor supervisor(ParsePid(argv[1]), logs ? &*logs : nullptr, kept);
  if (argc == 4) supervisor.AwaitRuntime(argv[3]);
  const int status = supervisor.Run();
  if (logs.has_value()) logs->Drain();
  // LeakSanitizer's exit handler hangs in a process that has entered another
  // pid namespace.
  if (status == kNoStatus) std::_Exit(EXIT_FAILURE);
  WriteStatus(argv[2], status);
  if (!logs.has_value()) AwaitEmptyPipe(STDOUT_FILENO);
  AwaitEmptyPipe(STDERR_FILENO);
  std::_Exit(EndLike(status));
}

// The fork server's arguments, which `ps` shows for its children too.
std::span<char> title;

int RetitleAndSupervise(int argc, const char* const* argv) {
  std::memset(title.data(), 0, title.size());
  size_t used = 0;
  for (int i = 1; i < argc && used < title.size(); ++i) {
    const size_t size = strnlen(argv[i], title.size() - used);
    std::memcpy(&title[used], argv[i], size);
    used += size + 1;
  }
  return Supervise(argc, argv);
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) {
  using namespace quorate::prod;
  if (PrintVersionIfAsked(kSupervisorName, argc, argv)) return 0;
  if (argc != 3 || std::strcmp(argv[1], kForkServerOption) != 0) {
    return Supervise(argc, argv);
  }
  title = {argv[1], argv[2] + std::strlen(argv[2])};
  return ServeForks(RetitleAndSupervise);
}
