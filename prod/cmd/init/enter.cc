// Three processes take part. The first keeps its privileges. Its child confines
// itself, but stays in the host's pid namespace. Only the third, which executes
// the program, is visible in the container, and it never has more privileges or
// descriptors than that program and one pipe.

#include "prod/cmd/init/enter.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/keyctl.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <initializer_list>

#include "prod/containers/runc/exec_plan.h"

namespace quorate::prod {
namespace {

constexpr int kReportFd = 3;
constexpr int kCapabilityBits = 64;
constexpr int kNamespaces = CLONE_NEWCGROUP | CLONE_NEWIPC | CLONE_NEWNET |
                            CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUTS;

// A report is one of these, or the pid of the third process.
constexpr pid_t kNothingRan = -1;
constexpr pid_t kNoSuchProgram = -2;

// The pointers lead into the mapped file. Each list ends with null.
struct Plan : ExecPlan {
  sock_filter* filter = nullptr;
  const gid_t* group_list = nullptr;
  const char* pid_file = nullptr;
  const char* log = nullptr;
  const char* directory = nullptr;
  const char* unified_cgroup = nullptr;
  char** cgroup_files = nullptr;
  char** argv = nullptr;
  char** envp = nullptr;
};

// Returns null if the strings before `end` are too few.
char** TakeStrings(size_t count, char*& next, const char* end) {
  auto** const list = static_cast<char**>(calloc(count + 1, sizeof(char*)));
  for (size_t i = 0; list != nullptr && i < count; ++i) {
    if (next >= end) return nullptr;
    list[i] = next;
    next += strlen(next) + 1;
  }
  return list;
}

bool ReadPlan(const char* path, Plan* plan) {
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0 || unlink(path) != 0) return false;
  const off_t size = lseek(file, 0, SEEK_END);
  if (size <= static_cast<off_t>(sizeof(ExecPlan))) return false;
  void* const bytes = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0);
  if (bytes == MAP_FAILED) return false;
  static_cast<ExecPlan&>(*plan) = *static_cast<const ExecPlan*>(bytes);
  char* next = static_cast<char*>(bytes) + sizeof(ExecPlan);
  const char* const end = static_cast<char*>(bytes) + size;
  if (end[-1] != '\0') return false;
  plan->filter = reinterpret_cast<sock_filter*>(next);
  next += plan->instructions * sizeof(sock_filter);
  plan->group_list = reinterpret_cast<const gid_t*>(next);
  next += plan->groups * sizeof(gid_t);
  for (const char** field :
       {&plan->pid_file, &plan->log, &plan->directory, &plan->unified_cgroup}) {
    if (next >= end) return false;
    *field = next;
    next += strlen(next) + 1;
  }
  plan->cgroup_files = TakeStrings(plan->cgroups, next, end);
  plan->argv = TakeStrings(plan->arguments, next, end);
  plan->envp = TakeStrings(plan->variables, next, end);
  return plan->cgroup_files && plan->argv && plan->envp && next == end;
}

[[noreturn]] void ReportAndExit(pid_t report) {
  (void)!write(kReportFd, &report, sizeof(report));
  _exit(EXIT_SUCCESS);
}

void Require(bool succeeded) {
  if (!succeeded) ReportAndExit(kNothingRan);
}

// ---- The third process ----

// Returns if there is no such program.
void ExecuteFromPath(const Plan& plan) {
  char** variable = plan.envp;
  while (*variable != nullptr && strncmp(*variable, "PATH=", 5) != 0)
    ++variable;
  Require(*variable != nullptr);
  for (const char* next = *variable + 4; *next != '\0';) {
    const char* const directory = next + 1;
    next = strchrnul(directory, ':');
    char path[PATH_MAX];
    const int size =
        snprintf(path, sizeof(path), "%.*s/%s",
                 static_cast<int>(next - directory), directory, plan.argv[0]);
    struct stat info;
    // Runtimes differ in what they make of a relative directory.
    Require(directory[0] == '/' && size < PATH_MAX);
    if (stat(path, &info) != 0 || S_ISDIR(info.st_mode)) continue;
    Require(execve(path, plan.argv, plan.envp) == 0);
  }
}

// The paths belong to the container, so they are resolved with its rights.
[[noreturn]] void BecomeProgram(const Plan& plan) {
  Require(setsid() >= 0 && chdir(plan.directory) == 0);
  // Linux prefixes a directory outside the root with "(unreachable)".
  char directory[PATH_MAX];
  Require(syscall(SYS_getcwd, directory, sizeof(directory)) > 0 &&
          directory[0] == '/');
  umask(022);
  const char* const program = plan.argv[0];
  if (strchr(program, '/') == nullptr) {
    ExecuteFromPath(plan);
  } else {
    execve(program, plan.argv, plan.envp);
    struct stat info;
    Require(stat(program, &info) != 0 && errno == ENOENT);
  }
  ReportAndExit(kNoSuchProgram);
}

// ---- The second process ----

void JoinCgroup(int directory, const char* file) {
  const int fd = openat(directory, file, O_WRONLY | O_CLOEXEC);
  Require(fd >= 0 && write(fd, "0", 1) == 1);
}

// Children inherit the request. This uses the host's /proc, which the container
// cannot have replaced.
void RequestAppArmorProfile(const char* name) {
  const int fd = open("/proc/self/attr/apparmor/exec", O_WRONLY | O_CLOEXEC);
  Require(fd >= 0 && dprintf(fd, "exec %s", name) > 0);
}

void EnterNamespaces(const Plan& plan) {
  const int main = static_cast<int>(syscall(SYS_pidfd_open, plan.main_pid, 0));
  struct stat root;
  Require(main >= 0 && setns(main, kNamespaces) == 0 && stat("/", &root) == 0 &&
          root.st_dev == plan.root_device && root.st_ino == plan.root_inode);
}

// Only their owner can open the pipes again, as /dev/stdout.
void GiveStreams(uid_t user) {
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    struct stat info;
    Require(fstat(fd, &info) == 0 && S_ISFIFO(info.st_mode) &&
            (info.st_uid == user || fchown(fd, user, -1) == 0));
  }
}

void LoadFilter(const Plan& plan) {
  if (plan.instructions == 0) return;
  const sock_fprog program = {static_cast<uint16_t>(plan.instructions),
                              plan.filter};
  Require(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) == 0);
}

void ChangeCredentials(const Plan& plan) {
  for (int i = 0; i < kCapabilityBits; ++i) {
    // EINVAL: the kernel has no such capability.
    Require((plan.bounding >> i & 1) != 0 || prctl(PR_CAPBSET_DROP, i) == 0 ||
            (errno == EINVAL && prctl(PR_CAPBSET_READ, i) < 0));
  }
  Require(prctl(PR_SET_KEEPCAPS, 1) == 0 &&
          syscall(SYS_setgroups, plan.groups, plan.group_list) == 0 &&
          syscall(SYS_setresgid, plan.gid, plan.gid, plan.gid) == 0 &&
          syscall(SYS_setresuid, plan.uid, plan.uid, plan.uid) == 0);
  __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct sets[2];
  for (const int half : {0, 1}) {
    sets[half] = {static_cast<uint32_t>(plan.effective >> 32 * half),
                  static_cast<uint32_t>(plan.permitted >> 32 * half),
                  static_cast<uint32_t>(plan.inheritable >> 32 * half)};
  }
  Require(syscall(SYS_capset, &header, sets) == 0 &&
          prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) == 0);
  for (int i = 0; i < kCapabilityBits; ++i) {
    Require((plan.ambient >> i & 1) == 0 ||
            prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, i, 0, 0) == 0);
  }
}

// `cgroup` is a directory of cgroup v2 that is still to be joined, or -1.
[[noreturn]] void ConfineAndStart(const Plan& plan, int cgroup) {
  Require(prctl(PR_SET_DUMPABLE, 0) == 0);
  if (cgroup >= 0) JoinCgroup(cgroup, "cgroup.procs");
  for (char** file = plan.cgroup_files; *file != nullptr; ++file)
    JoinCgroup(AT_FDCWD, *file);
  if (plan.apparmor_profile[0] != '\0')
    RequestAppArmorProfile(plan.apparmor_profile);
  EnterNamespaces(plan);
  GiveStreams(plan.uid);
  Require(close_range(kReportFd + 1, ~0u, 0) == 0);
  // The agent's keys stay behind.
  Require(syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, nullptr) >= 0 ||
          errno == ENOSYS);
  for (int i = 0; i < RLIM_NLIMITS; ++i) {
    Require(!plan.has_rlimit[i] ||
            syscall(SYS_prlimit64, 0, i, &plan.rlimits[i], nullptr) == 0);
  }
  Require(!plan.no_new_privileges ||
          prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
  LoadFilter(plan);  // This needs CAP_SYS_ADMIN without no_new_privs.
  ChangeCredentials(plan);
  // A change of user resets this to the value of fs.suid_dumpable.
  Require(prctl(PR_SET_DUMPABLE, 0) == 0);
  const auto pid = static_cast<pid_t>(
      syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0));
  Require(pid >= 0);
  if (pid == 0) BecomeProgram(plan);
  ReportAndExit(pid);
}

// ---- The first process ----

// Returns the pid of the second process, or -1.
pid_t StartSecond(const Plan& plan, int report) {
  const bool unified = plan.unified_cgroup[0] != '\0';
  int cgroup = unified ? open(plan.unified_cgroup, O_PATH | O_CLOEXEC) : -1;
  if (unified && cgroup < 0) return -1;
  // Moving a process into a cgroup v2 takes a machine-wide lock, and waits for
  // an RCU grace period. Creating it there does not.
  clone_args into = {.flags = CLONE_INTO_CGROUP,
                     .exit_signal = SIGCHLD,
                     .cgroup = static_cast<uint64_t>(cgroup)};
  auto pid = static_cast<pid_t>(
      unified ? syscall(SYS_clone3, &into, sizeof(into)) : -1);
  if (pid >= 0) {
    cgroup = -1;
  } else {
    pid = fork();
  }
  if (pid != 0) return pid;
  // The plan's file has had this number, so `report` and `cgroup` differ.
  if (dup3(report, kReportFd, O_CLOEXEC) < 0) _exit(EXIT_FAILURE);
  ConfineAndStart(plan, cgroup);
}

struct Outcome {
  pid_t pid = 0;      // Of the third process, if there is one.
  pid_t failure = 0;  // A negative report.
};

Outcome Start(const Plan& plan) {
  int reports[2];
  if (pipe2(reports, O_CLOEXEC) != 0) return {.failure = kNothingRan};
  const pid_t second = StartSecond(plan, reports[1]);
  if (second < 0) return {.failure = kNothingRan};
  close(reports[1]);
  Outcome outcome;
  pid_t report = 0;
  while (read(reports[0], &report, sizeof(report)) == sizeof(report))
    (report > 0 ? outcome.pid : outcome.failure) = report;
  waitpid(second, nullptr, 0);
  // A container with CAP_SYS_PTRACE could have written any number.
  siginfo_t info;
  if (waitid(P_PID, outcome.pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0)
    outcome.pid = 0;
  if (outcome.pid > 0 && outcome.failure != 0) waitpid(outcome.pid, nullptr, 0);
  return outcome;
}

int Create(const char* path) {
  return open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
}

}  // namespace

int EnterContainer(const char* plan_file, char** runtime) {
  Plan plan;
  const Outcome outcome = ReadPlan(plan_file, &plan)
                              ? Start(plan)
                              : Outcome{.failure = kNothingRan};
  if (outcome.failure == kNothingRan) {
    execv(runtime[0], runtime);
    perror(runtime[0]);
  } else if (outcome.failure != 0) {
    dprintf(Create(plan.log), "exec: \"%s\": %s\n", plan.argv[0],
            strchr(plan.argv[0], '/') ? "no such file or directory"
                                      : "executable file not found in $PATH");
  } else if (outcome.pid == 0) {
    dprintf(Create(plan.log), "the process was killed during its start\n");
  } else if (dprintf(Create(plan.pid_file), "%d", outcome.pid) > 0) {
    return EXIT_SUCCESS;
  }
  return EXIT_FAILURE;
}

}  // namespace quorate::prod
