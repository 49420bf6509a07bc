// The child's side of Fork (process.h). Everything here is async-signal-safe.
// Credentials are changed with raw system calls: glibc's wrappers would notify
// other threads, of which this process has none.

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/openat2.h>
#include <linux/securebits.h>
#include <sched.h>
#include <sys/fsuid.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <climits>
#include <csignal>
#include <string_view>

#include "io/endless_input.h"
#include "io/guarded_path.h"
#include "prod/platform/process/fork_plan.h"
#include "prod/platform/process/supervision.h"
#include "prod/platform/runtime/descriptors.h"

namespace quorate::prod {
namespace {

constexpr int kFailedExit = 127;
constexpr int kMaxCapabilities = 64;
constexpr size_t kPidTextBytes = 16;

[[noreturn]] void Fail(const ForkPlan& plan, LaunchFailure::Step step,
                       size_t index = 0) {
  const LaunchFailure failure{step, errno, static_cast<int>(index)};
  (void)!write(plan.report, &failure, sizeof(failure));
  _exit(kFailedExit);
}

// Here rather than in the parent, whose event loop would stall: a move between
// cgroups can wait for an RCU grace period.
void JoinCgroups(const ForkPlan& plan) {
  const std::vector<std::string>& files = plan.command.cgroup_files;
  for (size_t i = plan.in_first_cgroup ? 1 : 0; i < files.size(); ++i) {
    const int fd = open(files[i].c_str(), O_WRONLY);
    if (fd < 0 || write(fd, "0", 1) != 1) Fail(plan, LaunchFailure::kCgroup, i);
    close(fd);
  }
}

void Redirect(const ForkPlan& plan, int target, const char* path, int flags,
              LaunchFailure::Step step) {
  const int given = plan.isolation.stdio[target];
  // A silent program has empty logs. The supervisor meets any error again.
  if (plan.isolation.logs.has_value() && target != STDIN_FILENO) {
    close(OpenGuarded(path, flags | O_EXCL));
  }
  // Opening a FIFO would block, while this process still holds the launcher's
  // sockets and locks.
  const int fd =
      given >= 0 ? given : OpenGuarded(path, flags | O_NOCTTY | O_NONBLOCK);
  if (fd < 0 || (given < 0 && fcntl(fd, F_SETFL, flags) != 0)) Fail(plan, step);
  if (fd == target) return;
  if (dup2(fd, target) < 0) Fail(plan, step);
  if (given < 0) close(fd);
}

void AcquireTerminal(const ForkPlan& plan) {
  bool ready = ioctl(STDIN_FILENO, TIOCSCTTY, 0) == 0;
  if (plan.isolation.runtime) {
    // The runtime relays input to a terminal of its own, and later makes this
    // one raw. Until then it would echo, and turn an end-of-file into a NUL
    // byte.
    termios mode = {};
    ready = ready && tcgetattr(STDIN_FILENO, &mode) == 0;
    mode.c_iflag &= ~(ICRNL | IXON);
    mode.c_lflag &= ~(ICANON | ECHO | ISIG | IEXTEN);
    ready = ready && tcsetattr(STDIN_FILENO, TCSANOW, &mode) == 0;
  } else if (plan.identity.has_value()) {
    // Only its owner can open it again, as /dev/stdout.
    ready = ready && fchown(STDIN_FILENO, plan.identity->uid, -1) == 0;
  }
  if (!ready) Fail(plan, LaunchFailure::kTerminal);
}

void EnterDirectory(const ForkPlan& plan) {
  const int directory = OpenGuarded(plan.command.directory.c_str(), O_PATH);
  if (directory < 0 || fchdir(directory) != 0) {
    Fail(plan, LaunchFailure::kDirectory);
  }
  close(directory);
}

// `path` as seen from the command's directory.
const char* FromDirectory(const Command& command, const std::string& path) {
  const size_t size = command.directory.size();
  const bool is_inside =
      path.starts_with(command.directory) && path[size] == '/';
  return path.c_str() + (is_inside ? size + 1 : 0);
}

void OpenInput(const ForkPlan& plan) {
  const std::string& path = plan.command.stdin_path;
  if (path != io::kEndlessInput || plan.isolation.stdio[STDIN_FILENO] >= 0) {
    return Redirect(plan, STDIN_FILENO,
                    path.empty() ? "/dev/null" : path.c_str(), O_RDONLY,
                    LaunchFailure::kStdin);
  }
  // A pipe has no end while its reader is also a writer.
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0 || dup2(ends[0], STDIN_FILENO) < 0)
    Fail(plan, LaunchFailure::kStdin);
  const int both = open("/proc/self/fd/0", O_RDWR | O_CLOEXEC);
  if (both < 0 || dup2(both, STDIN_FILENO) < 0 ||
      fcntl(STDIN_FILENO, F_SETFD, 0) != 0)
    Fail(plan, LaunchFailure::kStdin);
  for (const int fd : {ends[0], ends[1], both}) {
    if (fd != STDIN_FILENO) close(fd);
  }
}

// The output files are in a directory that the user controls, so they are
// opened with the user's rights. The way to an image's sandbox is closed to
// that user, so its files are opened from inside.
void OpenStandardStreams(const ForkPlan& plan) {
  const Command& command = plan.command;
  OpenInput(plan);
  const char* out = command.stdout_path.c_str();
  const char* err = command.stderr_path.c_str();
  if (plan.identity.has_value() && plan.isolation.runtime) {
    EnterDirectory(plan);
    out = FromDirectory(command, command.stdout_path);
    err = FromDirectory(command, command.stderr_path);
  }
  if (plan.identity.has_value()) {
    const std::vector<gid_t>& groups = plan.identity->groups;
    if (syscall(SYS_setgroups, groups.size(), groups.data()) != 0) {
      Fail(plan, LaunchFailure::kUser);
    }
    setfsgid(plan.identity->gid);
    setfsuid(plan.identity->uid);
  }
  const int append =
      O_WRONLY | O_CREAT | O_APPEND | (plan.isolation.runtime ? O_NOFOLLOW : 0);
  Redirect(plan, STDOUT_FILENO, out, append, LaunchFailure::kStdout);
  Redirect(plan, STDERR_FILENO, err, append, LaunchFailure::kStderr);
  setfsuid(geteuid());
  setfsgid(getegid());
  if (plan.isolation.terminal) AcquireTerminal(plan);
}

// Works on descriptors, so that each path is resolved exactly once.
bool Bind(const io::Mount& bind, bool is_for_runtime) {
  const int source = OpenGuarded(bind.source.c_str(), O_PATH);
  if (source < 0) return false;
  const int target = OpenGuarded(bind.target.c_str(), O_PATH);
  if (target < 0) return false;
  // The wrappers of these system calls would need glibc 2.36.
  const int tree =
      static_cast<int>(syscall(SYS_open_tree, source, "",
                               OPEN_TREE_CLONE | AT_RECURSIVE | AT_EMPTY_PATH));
  mount_attr attributes = {};
  if (bind.read_only) attributes.attr_set = MOUNT_ATTR_RDONLY;
  // A volume may have been filled by root in a container, or from an archive.
  if (!is_for_runtime && bind.source.find(io::kPathGuard) != std::string::npos)
    attributes.attr_set |= MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID;
  if (tree < 0 ||
      (attributes.attr_set != 0 &&
       syscall(SYS_mount_setattr, tree, "", AT_RECURSIVE | AT_EMPTY_PATH,
               &attributes, sizeof(attributes)) != 0) ||
      syscall(SYS_move_mount, tree, "", target, "",
              MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) != 0) {
    return false;
  }
  for (const int fd : {source, target, tree}) close(fd);
  return true;
}

void MountFileSystems(const ForkPlan& plan) {
  const io::Isolation& isolation = plan.isolation;
  // The host's mounts still arrive here, but nothing propagates back, so the
  // kernel removes these mounts with the container's last process.
  if (mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0 ||
      (isolation.pid == io::Isolation::Namespace::kPrivate &&
       mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC,
             nullptr) != 0) ||
      (isolation.ipc == io::Isolation::Namespace::kPrivate &&
       mount("tmpfs", "/dev/shm", "tmpfs", MS_NOSUID | MS_NODEV,
             plan.shm_options.c_str()) != 0)) {
    Fail(plan, LaunchFailure::kNamespaces);
  }
  for (size_t i = 0; i < isolation.mounts.size(); ++i) {
    if (!Bind(isolation.mounts[i], static_cast<bool>(isolation.runtime)))
      Fail(plan, LaunchFailure::kMount, i);
  }
}

void EnterNamespaces(const ForkPlan& plan) {
  for (const UniqueFd& fd : plan.namespaces) {
    if (setns(fd.get(), 0) != 0) Fail(plan, LaunchFailure::kNamespaces);
  }
  if (plan.new_namespaces == 0) return;
  const std::string& hostname = plan.isolation.hostname;
  if (unshare(plan.new_namespaces) != 0 ||
      (!hostname.empty() &&
       sethostname(hostname.data(), hostname.size()) != 0)) {
    Fail(plan, LaunchFailure::kNamespaces);
  }
  if ((plan.new_namespaces & CLONE_NEWNS) != 0) MountFileSystems(plan);
}

void SetRlimits(const ForkPlan& plan) {
  RestoreDescriptorLimit();
  const std::vector<io::Rlimit>& limits = plan.isolation.rlimits;
  for (size_t i = 0; i < limits.size(); ++i) {
    const rlimit values = {limits[i].soft.value_or(RLIM_INFINITY),
                           limits[i].hard.value_or(RLIM_INFINITY)};
    if (syscall(SYS_prlimit64, 0, limits[i].resource, &values, nullptr) != 0) {
      Fail(plan, LaunchFailure::kRlimit, i);
    }
  }
}

// Needs CAP_SETPCAP, so it precedes the change of user.
void BoundCapabilities(const ForkPlan& plan, const io::Capabilities& sets) {
  for (int i = 0; i < kMaxCapabilities && prctl(PR_CAPBSET_READ, i) >= 0; ++i) {
    if ((sets.bounding >> i & 1) == 0 && prctl(PR_CAPBSET_DROP, i) != 0) {
      Fail(plan, LaunchFailure::kCapabilities);
    }
  }
  // Without SECBIT_NOROOT, exec would give root its whole bounding set.
  const bool root = !plan.identity.has_value();
  if (prctl(PR_SET_SECUREBITS, SECBIT_KEEP_CAPS | (root ? SECBIT_NOROOT : 0))) {
    Fail(plan, LaunchFailure::kCapabilities);
  }
}

// Only ambient capabilities survive the exec of an ordinary program.
void RaiseCapabilities(const ForkPlan& plan, uint64_t mask) {
  __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  const auto low = static_cast<uint32_t>(mask);
  const auto high = static_cast<uint32_t>(mask >> 32);
  __user_cap_data_struct sets[] = {{low, low, low}, {high, high, high}};
  if (syscall(SYS_capset, &header, sets) != 0) {
    Fail(plan, LaunchFailure::kCapabilities);
  }
  for (int i = 0; i < kMaxCapabilities; ++i) {
    if ((mask >> i & 1) != 0 &&
        prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, i, 0, 0) != 0) {
      Fail(plan, LaunchFailure::kCapabilities);
    }
  }
}

void DropPrivileges(const ForkPlan& plan) {
  const auto& capabilities = plan.isolation.capabilities;
  if (capabilities.has_value()) BoundCapabilities(plan, *capabilities);
  if (plan.identity.has_value()) {
    const Identity& id = *plan.identity;
    if (syscall(SYS_setresgid, id.gid, id.gid, id.gid) != 0 ||
        syscall(SYS_setresuid, id.uid, id.uid, id.uid) != 0) {
      Fail(plan, LaunchFailure::kUser);
    }
  }
  if (capabilities.has_value())
    RaiseCapabilities(plan, capabilities->effective);
  if (plan.isolation.no_new_privileges &&
      prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
    Fail(plan, LaunchFailure::kCapabilities);
  }
}

[[noreturn]] void Exec(const ForkPlan& plan) {
  int error = ENOENT;
  for (const std::string& program : plan.programs) {
    execve(program.c_str(), plan.argv.data(), plan.envp.data());
    // As a shell does: another directory may have it, but it is not unknown.
    if (errno != ENOENT && errno != ENOTDIR) error = errno;
    if (errno != ENOENT && errno != ENOTDIR && errno != EACCES) break;
  }
  errno = error;
  Fail(plan, LaunchFailure::kProgram);
}

// The launcher's descriptors may occupy every number below the program's limit,
// which would leave none for opening its directory.
void CloseAllButReport(const ForkPlan& plan) {
  const auto report = static_cast<unsigned>(plan.report);
  if (report > STDERR_FILENO + 1) close_range(STDERR_FILENO + 1, report - 1, 0);
  close_range(report + 1, ~0u, 0);
}

// If `parent` is set, the program is killed when that process ends.
[[noreturn]] void BecomeProgram(const ForkPlan& plan,
                                std::optional<pid_t> parent) {
  OpenStandardStreams(plan);
  EnterNamespaces(plan);
  CloseAllButReport(plan);
  SetRlimits(plan);
  if (!plan.isolation.runtime) DropPrivileges(plan);
  if (parent.has_value()) {
    // After the change of user, which would undo it.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != *parent) _exit(kFailedExit);
  }
  EnterDirectory(plan);
  close_range(STDERR_FILENO + 1, ~0u, CLOSE_RANGE_CLOEXEC);
  BlockSignals(false);
  Exec(plan);
}

// /proc still belongs to the launcher's pid namespace, unlike getpid().
void ReportMainPid(const ForkPlan& plan) {
  char text[kPidTextBytes];
  const ssize_t size = readlink("/proc/self", text, sizeof(text));
  // The launcher may have exited. A blocked SIGPIPE would stay pending and kill
  // the program, but ignoring the signal discards it.
  if (size > 0 && write(plan.main_pid, text, size) < 0) {
    signal(SIGPIPE, SIG_IGN);
    signal(SIGPIPE, SIG_DFL);
  }
}

// Returns only after an error.
void StartSupervisor(const ForkPlan& plan, const char* const* argv) {
  if (plan.supervise == nullptr) {
    char* const no_variables[] = {nullptr};
    execve(plan.command.supervisor.c_str(), const_cast<char**>(argv),
           no_variables);
    return;
  }
  // An exec would have closed these.
  if (!plan.owner) close(kSupervisorOwnerFd);
  if (plan.isolation.pid_file.empty()) close(kSupervisorReportFd);
  close_range(kSupervisorReportFd + 1, ~0u, 0);
  int argc = 0;
  while (argv[argc] != nullptr) ++argc;
  _exit(plan.supervise(argc, argv));
}

// Network managers and editors replace the files in /etc. A guarded source may
// be in a user's directory, so it is resolved only once.
void AddKeptMounts(const ForkPlan& plan, const char** words) {
  if (plan.isolation.runtime || (plan.new_namespaces & CLONE_NEWNS) == 0)
    return;
  int count = 0;
  const std::vector<io::Mount>& all = plan.isolation.mounts;
  for (auto it = all.begin(); it != all.end(); ++it) {
    const io::Mount& each = *it;
    const auto covers = [&](const io::Mount& later) {
      return later.target == each.target || later.target == "/etc";
    };
    if (count == kMaxKeptMounts || std::any_of(it + 1, all.end(), covers) ||
        (each.target != "/etc/hosts" && each.target != "/etc/hostname" &&
         each.target != "/etc/resolv.conf") ||
        each.source.find(io::kPathGuard) != std::string::npos)
      continue;
    if (count++ == 0) *words++ = kKeepOption;
    *words++ = each.read_only ? "ro" : "rw";
    *words++ = each.source.c_str();
    *words++ = each.target.c_str();
  }
}

[[noreturn]] void BecomeSupervisor(const ForkPlan& plan, pid_t child) {
  const std::string& pid_file = plan.isolation.pid_file;
  // ForkPlan's descriptors are all above the ones that are assigned here.
  close_range(STDERR_FILENO + 1, ~0u, CLOSE_RANGE_CLOEXEC);
  const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  const bool logs = plan.isolation.logs.has_value();
  const int directory = OpenGuarded(logs ? plan.command.directory.c_str() : "/",
                                    O_PATH | O_CLOEXEC);
  bool ready = null >= 0 && directory >= 0 && fchdir(directory) == 0;
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    // An executor's task writes to the pipes of the executor's log relay.
    const bool relayed = plan.command.nested && fd != STDIN_FILENO &&
                         plan.isolation.stdio[fd] == fd;
    const int source =
        logs && fd != STDERR_FILENO ? plan.log_readers[fd].get() : null;
    if (!relayed) ready = ready && dup2(source, fd) >= 0;
  }
  if (plan.owner) ready &= dup2(plan.owner.get(), kSupervisorOwnerFd) >= 0;
  if (!pid_file.empty()) ready &= dup2(plan.report, kSupervisorReportFd) >= 0;
  char pid[kPidTextBytes] = {};
  std::to_chars(pid, pid + sizeof(pid) - 1, child);
  const char* argv[6 + 3 * kMaxKeptMounts] = {
      kSupervisorName, logs ? plan.log_option.c_str() : kSupervisorName, pid,
      plan.command.exit_file.c_str(),
      pid_file.empty() ? nullptr : pid_file.c_str()};
  if (pid_file.empty()) AddKeptMounts(plan, &argv[4]);
  if (ready) StartSupervisor(plan, argv + (logs ? 0 : 1));
  const int error = errno;
  kill(child, SIGKILL);
  errno = error;
  Fail(plan, LaunchFailure::kSupervisor);
}

[[noreturn]] void SplitIntoSupervisorAndProgram(const ForkPlan& plan) {
  if (plan.pid_namespace && setns(plan.pid_namespace.get(), 0) != 0) {
    Fail(plan, LaunchFailure::kNamespaces);
  }
  // A parent outside the pid namespace appears as 0.
  const pid_t supervisor = plan.pid_namespace ? 0 : getpid();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // The program borrows this copy of the launcher's memory until it executes,
  // which saves copying and freeing the page tables once more.
  const pid_t child = vfork();
  if (child < 0) Fail(plan, LaunchFailure::kSupervisor);
  if (child > 0) BecomeSupervisor(plan, child);
  ReportMainPid(plan);
  plan.isolation.terminal ? setsid() : setpgid(0, 0);
  BecomeProgram(plan, supervisor);
}

}  // namespace

void ResetSignalHandlers() {
  struct sigaction action = {};
  action.sa_handler = SIG_DFL;
  for (int signal = 1; signal < NSIG; ++signal) {
    sigaction(signal, &action, nullptr);
  }
}

void BlockSignals(bool all) {
  sigset_t mask;
  all ? sigfillset(&mask) : sigemptyset(&mask);
  sigprocmask(SIG_SETMASK, &mask, nullptr);
}

int OpenGuarded(const char* path, int flags) {
  const mode_t mode = (flags & O_CREAT) != 0 ? 0644 : 0;
  const std::string_view text = path;
  const size_t guard = text.rfind(io::kPathGuard);
  if (guard == text.npos) return open(path, flags, mode);
  char root[PATH_MAX] = {};
  if (guard >= sizeof(root)) {
    errno = ENAMETOOLONG;
    return -1;
  }
  text.copy(root, guard);
  const int directory = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return -1;
  const char* const relative = path + guard + io::kPathGuard.size();
  const open_how how = {.flags = static_cast<uint64_t>(flags),
                        .mode = mode,
                        .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
  const auto fd = static_cast<int>(syscall(SYS_openat2, directory,
                                           *relative == '\0' ? "." : relative,
                                           &how, sizeof(how)));
  const int error = errno;
  close(directory);
  errno = error;
  return fd;
}

pid_t RawFork(int flags) {
  // The other arguments are all null, so their order, which differs between
  // architectures, does not matter.
  return static_cast<pid_t>(syscall(SYS_clone, flags | SIGCHLD, 0, 0, 0, 0));
}

void RunChild(const ForkPlan& plan) {
  const Command& command = plan.command;
  BlockSignals(true);
  if (plan.supervise == nullptr) ResetSignalHandlers();
  command.nested ? setpgid(0, 0) : setsid();
  char byte = 'r';
  if (write(plan.report, &byte, 1) != 1 || read(plan.go, &byte, 1) != 1) {
    _exit(kFailedExit);
  }
  JoinCgroups(plan);
  if (!command.supervisor.empty()) SplitIntoSupervisorAndProgram(plan);
  BecomeProgram(plan,
                command.nested ? std::optional(plan.parent) : std::nullopt);
}

}  // namespace quorate::prod
