// The parent's side of Fork (process.h).

#include <fcntl.h>
#include <glog/logging.h>
#include <grp.h>
#include <linux/nsfs.h>
#include <pwd.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"
#include "prod/platform/process/fork_plan.h"
#include "prod/platform/process/fork_server.h"
#include "prod/platform/process/process.h"

namespace quorate::prod {
namespace {

using Namespace = io::Isolation::Namespace;

constexpr char kDefaultPath[] =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr size_t kUserBufferBytes = 16 << 10;

void PlanProgram(ForkPlan* plan) {
  Command& command = plan->command;
  if (absl::StrContains(command.program, '/')) {
    plan->programs.push_back(command.program);
  } else {
    const auto path = command.environment.find("PATH");
    for (absl::string_view directory : absl::StrSplit(
             path == command.environment.end() ? kDefaultPath : path->second,
             ':', absl::SkipEmpty())) {
      plan->programs.push_back(absl::StrCat(directory, "/", command.program));
    }
  }
  for (const auto& [name, value] : command.environment) {
    plan->variables.push_back(absl::StrCat(name, "=", value));
  }
  plan->argv = ExecPointers(command.arguments);
  plan->envp = ExecPointers(plan->variables);
}

absl::StatusOr<Identity> LookUp(const std::string& user) {
  std::vector<char> buffer(kUserBufferBytes);
  passwd entry;
  passwd* found = nullptr;
  getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr) {
    return absl::PermissionDeniedError(
        absl::StrCat("user ", user, " does not exist on this machine"));
  }
  Identity identity{entry.pw_uid, entry.pw_gid, {}};
  // Listing groups asks every name service, and is needed only for a change of
  // user.
  if (identity.uid == geteuid()) return identity;
  int count = 16;
  do {
    identity.groups.resize(count);
  } while (getgrouplist(user.c_str(), entry.pw_gid, identity.groups.data(),
                        &count) < 0);
  identity.groups.resize(count);
  return identity;
}

// Follows only the symlinks of this process's own user. The directory may lie
// inside another container's sandbox, whose user could redirect it to /etc.
UniqueFd OpenDirectorySafely(const std::string& path) {
  constexpr int kFlags = O_PATH | O_CLOEXEC;
  if (io::ParseGuarded(path).has_value()) {
    return UniqueFd(OpenGuarded(path.c_str(), kFlags | O_DIRECTORY));
  }
  UniqueFd current(open(absl::StartsWith(path, "/") ? "/" : ".", kFlags));
  for (absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    const std::string name(part);
    UniqueFd next(openat(current.get(), name.c_str(), kFlags | O_NOFOLLOW));
    struct stat info;
    if (!next || fstat(next.get(), &info) != 0) return UniqueFd();
    if (S_ISLNK(info.st_mode) && info.st_uid == geteuid()) {
      next.reset(openat(current.get(), name.c_str(), kFlags | O_DIRECTORY));
    } else if (!S_ISDIR(info.st_mode)) {
      return UniqueFd();
    }
    current = std::move(next);
  }
  return current;
}

absl::Status PlanUser(ForkPlan* plan) {
  const Command& command = plan->command;
  if (command.user.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto identity, LookUp(command.user));
  if (identity.uid == geteuid()) return absl::OkStatus();
  plan->identity = std::move(identity);
  // Such a process has no sandbox of its own.
  if (plan->isolation.enter_parent || command.directory == "/")
    return absl::OkStatus();
  const UniqueFd directory = OpenDirectorySafely(command.directory);
  struct stat info;
  if (directory && fstat(directory.get(), &info) == 0) {
    // A sandbox stays with its parent's user or, on a file system without ACLs,
    // with the user inside its image.
    const bool shared =
        (command.parent != nullptr || plan->isolation.runtime) &&
        info.st_uid != geteuid();
    if (shared || fchownat(directory.get(), "", plan->identity->uid,
                           plan->identity->gid, AT_EMPTY_PATH) == 0) {
      return absl::OkStatus();
    }
  }
  return absl::PermissionDeniedError(absl::StrCat(
      "cannot give ", command.directory, " to user ", command.user));
}

// Empty if this process is in that namespace already.
absl::StatusOr<UniqueFd> OpenNamespace(pid_t pid, const char* kind) {
  if (pid == 0) {
    return absl::FailedPreconditionError(
        "cannot join the parent container, whose main process is not known");
  }
  const std::string path = absl::StrCat("/proc/", pid, "/ns/", kind);
  UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat theirs;
  struct stat ours;
  if (!fd || fstat(fd.get(), &theirs) != 0 ||
      stat(absl::StrCat("/proc/self/ns/", kind).c_str(), &ours) != 0) {
    return ErrnoStatus(errno, absl::StrCat("the parent container's ", path));
  }
  return theirs.st_ino == ours.st_ino ? UniqueFd() : std::move(fd);
}

// Whether the namespace belongs to this process's user namespace.
bool IsOwnedHere(const UniqueFd& space) {
  const UniqueFd owner(ioctl(space.get(), NS_GET_USERNS));
  struct stat theirs;
  struct stat ours;
  return owner && fstat(owner.get(), &theirs) == 0 &&
         stat("/proc/self/ns/user", &ours) == 0 && theirs.st_ino == ours.st_ino;
}

absl::Status PlanJoins(ForkPlan* plan) {
  const io::Isolation& isolation = plan->isolation;
  const bool all = isolation.enter_parent;
  const bool pid = all || isolation.pid == Namespace::kParent;
  const bool ipc = all || isolation.ipc == Namespace::kParent;
  // /proc and /dev/shm belong to those two, and live in the mount namespace.
  const std::pair<const char*, bool> joins[] = {{"pid", pid},
                                                {"ipc", ipc},
                                                {"uts", all},
                                                {"net", all},
                                                {"mnt", pid || ipc}};
  for (const auto& [kind, wanted] : joins) {
    if (!wanted) continue;
    ASSIGN_OR_RETURN(auto fd,
                     OpenNamespace(plan->command.parent_main_pid, kind));
    if (kind == joins[0].first) {
      plan->pid_namespace = std::move(fd);
    } else if (fd) {
      // Any user can make a namespace, and mount files in it that mislead a
      // setuid program.
      if (!IsOwnedHere(fd)) plan->isolation.no_new_privileges = true;
      plan->namespaces.push_back(std::move(fd));
    }
  }
  if (isolation.network_namespace.empty()) return absl::OkStatus();
  const UniqueFd& network = plan->namespaces.emplace_back(
      open(isolation.network_namespace.c_str(), O_RDONLY | O_CLOEXEC));
  return network ? absl::OkStatus()
                 : ErrnoStatus(errno, isolation.network_namespace);
}

absl::Status PlanIsolation(ForkPlan* plan) {
  io::Isolation& isolation = plan->isolation;
  if (plan->command.isolation != nullptr) isolation = *plan->command.isolation;
  if (isolation.runtime || isolation.enter_parent) {
    isolation.pid = isolation.ipc = Namespace::kHost;
    isolation.network_namespace.clear();
    isolation.hostname.clear();
    // A runtime mounts by path. It only gets the mounts that move a guarded
    // source to a place where no task can replace it.
    std::erase_if(isolation.mounts, [&isolation](const io::Mount& mount) {
      return !isolation.runtime || !io::ParseGuarded(mount.source).has_value();
    });
  }
  if (isolation.runtime) {
    isolation.enter_parent = false;
    isolation.rlimits.clear();
  }
  if (isolation.pid == Namespace::kPrivate || !isolation.mounts.empty()) {
    plan->new_namespaces |= CLONE_NEWNS;
  }
  if (isolation.ipc == Namespace::kPrivate) {
    plan->new_namespaces |= CLONE_NEWIPC | CLONE_NEWNS;
  }
  if (!isolation.hostname.empty()) plan->new_namespaces |= CLONE_NEWUTS;
  plan->shm_options = "mode=1777";
  if (isolation.shm_bytes > 0) {
    absl::StrAppend(&plan->shm_options, ",size=", isolation.shm_bytes);
  }
  const bool needs_supervisor =
      isolation.pid != Namespace::kHost || isolation.enter_parent ||
      isolation.logs.has_value() || !isolation.pid_file.empty() ||
      plan->command.parent != nullptr;
  if (needs_supervisor && plan->command.supervisor.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this container needs ", kSupervisorName, ", which is not installed"));
  }
  return PlanJoins(plan);
}

// The child assigns the low descriptors, so ours have to be above them.
UniqueFd DuplicateHigh(int fd) {
  return UniqueFd(fcntl(fd, F_DUPFD_CLOEXEC, kSupervisorReportFd + 1));
}

UniqueFd OpenPidfd(pid_t pid) {
  return UniqueFd(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
}

absl::Status PlanOwner(ForkPlan* plan) {
  const Command& command = plan->command;
  if (command.parent != nullptr) {
    plan->owner = DuplicateHigh(command.parent->get());
  } else if (command.nested && !command.supervisor.empty()) {
    const UniqueFd self = OpenPidfd(getpid());
    if (self) plan->owner = DuplicateHigh(self.get());
  } else {
    return absl::OkStatus();
  }
  return plan->owner ? absl::OkStatus() : ErrnoStatus(errno, "pidfd");
}

struct Pipe {
  UniqueFd read;
  UniqueFd write;
};

absl::Status OpenPipe(Pipe* pipe) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return ErrnoStatus(errno, "pipe");
  *pipe = {UniqueFd(ends[0]), UniqueFd(ends[1])};
  for (UniqueFd* end : {&pipe->read, &pipe->write}) {
    if (end->get() > kSupervisorReportFd) continue;
    UniqueFd moved = DuplicateHigh(end->get());
    if (!moved) return ErrnoStatus(errno, "pipe");
    *end = std::move(moved);
  }
  return absl::OkStatus();
}

absl::Status PlanLogPipes(ForkPlan* plan) {
  const std::optional<io::LogRotation>& logs = plan->isolation.logs;
  if (!logs.has_value()) return absl::OkStatus();
  for (int i = 0; i < 2; ++i) {
    Pipe pipe;
    RETURN_IF_ERROR(OpenPipe(&pipe));
    // Any user in the container must be able to open /dev/stdout.
    if (fchmod(pipe.read.get(), 0666) != 0 ||
        fcntl(pipe.read.get(), F_SETFL, O_NONBLOCK) != 0) {
      return ErrnoStatus(errno, "pipe");
    }
    plan->isolation.stdio[STDOUT_FILENO + i] = pipe.write.get();
    plan->log_readers[i] = std::move(pipe.read);
    plan->log_writers[i] = std::move(pipe.write);
  }
  // The user inside an image is not known here, and may take over the files.
  const Identity self{geteuid(), getegid()};
  const Identity owner =
      plan->isolation.runtime ? self : plan->identity.value_or(self);
  plan->log_option =
      absl::StrCat("--logs=", logs->max_bytes, ",", logs->max_files, ",",
                   owner.uid, ",", owner.gid);
  return absl::OkStatus();
}

absl::Status RlimitStatus(int error, const io::Rlimit& limit) {
  return ErrnoStatus(
      error,
      absl::StrCat("cannot set resource limit ", limit.resource, " to ",
                   limit.hard ? absl::StrCat(*limit.hard) : "unlimited"));
}

absl::StatusOr<pid_t> ForkHere(const ForkPlan& plan, const Pipe& go) {
  // The supervisor is the init process of a private pid namespace.
  const pid_t pid = plan.isolation.pid == Namespace::kPrivate
                        ? RawFork(CLONE_NEWPID)
                        : fork();
  if (pid < 0) return ErrnoStatus(errno, "fork");
  if (pid == 0) {
    // Or it would not see its end when this process dies.
    close(go.write.get());
    RunChild(plan);
  }
  return pid;
}

// `server` may be null.
absl::StatusOr<Child> PlanAndFork(const Command& command, ForkServer* server) {
  ForkPlan plan;
  plan.command = command;
  plan.parent = getpid();
  PlanProgram(&plan);
  Pipe report;
  Pipe go;
  Pipe main_pid;
  absl::Status status = PlanIsolation(&plan);
  if (status.ok()) status = PlanUser(&plan);
  if (status.ok()) status = PlanOwner(&plan);
  if (status.ok()) status = PlanLogPipes(&plan);
  if (status.ok()) status = OpenPipe(&report);
  if (status.ok()) status = OpenPipe(&go);
  if (status.ok() && !command.supervisor.empty()) status = OpenPipe(&main_pid);
  if (!status.ok()) return status;
  plan.report = report.write.get();
  plan.go = go.read.get();
  plan.main_pid = main_pid.write.get();

  absl::StatusOr<pid_t> forked =
      server != nullptr ? server->Fork(plan) : ForkHere(plan, go);
  // qemu-user lacks the CLONE_PARENT that the server needs.
  if (server != nullptr && forked.status() == ErrnoStatus(EINVAL, "fork"))
    forked = ForkHere(plan, go);
  if (!forked.ok()) return forked.status();
  const pid_t pid = *forked;
  Child child;
  child.pid = pid;
  child.process = OpenPidfd(pid);
  if (!child.process) {
    const int error = errno;
    go.write.reset();  // This makes the child exit.
    Retry([&] { return waitpid(pid, nullptr, 0); });
    return ErrnoStatus(error, "pidfd_open");
  }
  child.report = std::move(report.read);
  child.go = std::move(go.write);
  child.main_pid = std::move(main_pid.read);
  fcntl(child.report.get(), F_SETFL, O_NONBLOCK);
  if (child.main_pid) fcntl(child.main_pid.get(), F_SETFL, O_NONBLOCK);
  return child;
}

}  // namespace

absl::StatusOr<Child> Fork(const Command& command) {
  return PlanAndFork(command, /*server=*/nullptr);
}

absl::StatusOr<Child> ForkThrough(ForkServer& server, const Command& command) {
  // The second attempt has a new server.
  for (int i = 0; i < 2 && !command.supervisor.empty(); ++i) {
    absl::StatusOr<Child> child = PlanAndFork(command, &server);
    if (!absl::IsAborted(child.status())) return child;
    LOG(WARNING) << child.status().message();
  }
  return Fork(command);
}

absl::Status ToStatus(const LaunchFailure& failure, const Command& command) {
  const int error = failure.error;
  switch (failure.step) {
    case LaunchFailure::kUser:
      return absl::PermissionDeniedError(
          absl::StrCat("cannot run as user ", command.user));
    case LaunchFailure::kStdin:
      return ErrnoStatus(
          error, command.stdin_path.empty() ? "/dev/null" : command.stdin_path);
    case LaunchFailure::kStdout:
      return ErrnoStatus(error, command.stdout_path);
    case LaunchFailure::kStderr:
      return ErrnoStatus(error, command.stderr_path);
    case LaunchFailure::kDirectory:
      return ErrnoStatus(error, command.directory);
    case LaunchFailure::kCgroup:
      return ErrnoStatus(error, command.cgroup_files.at(failure.index));
    case LaunchFailure::kSupervisor:
      return ErrnoStatus(error, command.supervisor);
    case LaunchFailure::kTerminal:
      return ErrnoStatus(error, "cannot acquire the terminal");
    case LaunchFailure::kNamespaces:
      return ErrnoStatus(error, "cannot set up the container's namespaces");
    case LaunchFailure::kMount: {
      const io::Mount& mount = command.isolation->mounts.at(failure.index);
      return ErrnoStatus(
          error, absl::StrCat("cannot mount ", io::Unguard(mount.source),
                              " at ", io::Unguard(mount.target)));
    }
    case LaunchFailure::kRlimit:
      return RlimitStatus(error, command.isolation->rlimits.at(failure.index));
    case LaunchFailure::kCapabilities:
      return ErrnoStatus(error, "cannot set the container's capabilities");
    case LaunchFailure::kRuntime:
      return absl::FailedPreconditionError(absl::StrCat(
          command.program,
          WIFEXITED(error) ? " exited with status " : " was killed by signal ",
          WIFEXITED(error) ? WEXITSTATUS(error) : WTERMSIG(error)));
    case LaunchFailure::kProgram:
      break;
  }
  return ErrnoStatus(error, command.program);
}

}  // namespace quorate::prod
