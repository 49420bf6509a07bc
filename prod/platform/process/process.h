// Inspects and starts processes on this machine.

#ifndef QUORATE_PROD_PLATFORM_PROCESS_PROCESS_H_
#define QUORATE_PROD_PLATFORM_PROCESS_PROCESS_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/containers.h"
#include "prod/platform/process/supervision.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// From /proc/<pid>/stat.
struct ProcessStat {
  pid_t pid = 0;
  char state = '?';
  pid_t parent = 0;
  pid_t group = 0;
  pid_t session = 0;
  // In ticks since boot. Together with the pid it identifies a process
  // uniquely.
  uint64_t start_time = 0;
  // Including the children that it has reaped.
  uint64_t user_ticks = 0;
  uint64_t system_ticks = 0;
  uint32_t threads = 0;
  uint64_t resident_pages = 0;

  // Whether the process has ended but has not been reaped.
  bool zombie() const { return state == 'Z' || state == 'X'; }
};
// Returns NotFound only if there is no such process. Other errors, such as a
// lack of descriptors, say nothing about the process.
absl::StatusOr<ProcessStat> ReadProcessStat(pid_t pid);
// Returns all processes that this one may inspect.
absl::StatusOr<std::vector<ProcessStat>> AllProcesses();

// Returns a pidfd of exactly this process, or NotFound if it is gone.
absl::StatusOr<UniqueFd> OpenProcess(pid_t pid, uint64_t start_time);

absl::Status SignalProcess(const UniqueFd& process, int signal);

// The kernel gives each new session an autogroup whose number, unlike the
// session's id, is not reused. Returns "-" if this kernel has no autogroups or
// the process is gone.
std::string AutogroupOf(pid_t pid);

// Changes whenever the machine starts.
std::string BootId();

// A program to be started; see io::ContainerSpec.
struct Command {
  std::string program;
  std::vector<std::string> arguments;
  std::map<std::string, std::string> environment;
  std::string directory;
  std::string stdout_path;
  std::string stderr_path;
  std::string user;
  // If set, the program runs in the session of this process, in a process group
  // of its own, and is killed when this process ends. Otherwise it leads a new
  // session.
  bool nested = false;
  std::string stdin_path;
  // May be null. The caller has to enforce its limits.
  std::shared_ptr<const io::Isolation> isolation;
  // The child joins its cgroups by writing "0" to each of these.
  std::vector<std::string> cgroup_files;
  // If not empty, the child becomes this supervisor (supervision.h), and the
  // program is the supervisor's child.
  std::string supervisor;
  std::string exit_file;
  // A pidfd of the parent container's leader, or null; and the process whose
  // namespaces are the parent's.
  const UniqueFd* parent = nullptr;
  pid_t parent_main_pid = 0;
};

// A child that has not yet executed the program. It writes one byte to `report`
// once it leads its session or group, then waits for one byte on `go`. Then it
// either executes the program, which closes `report`, or writes a LaunchFailure
// there and exits. It also exits if `go` is closed, which means that this
// process has died.
struct Child {
  pid_t pid = 0;
  UniqueFd process;
  UniqueFd report;  // Non-blocking.
  UniqueFd go;
  // With a supervisor: has the program's pid, in decimal, when `report` ends.
  UniqueFd main_pid;
};

// Fails with ResourceExhausted, or with PermissionDenied for the command's
// user.
absl::StatusOr<Child> Fork(const Command& command);

struct LaunchFailure {
  enum Step : int {
    kUser,
    kStdin,
    kStdout,
    kStderr,
    kDirectory,
    kProgram,
    kCgroup,
    kSupervisor,
    kTerminal,
    kNamespaces,
    kMount,
    kRlimit,
    kCapabilities,
    kRuntime = kRuntimeFailed,  // `error` is its wait status.
  };
  Step step = kProgram;
  int error = 0;
  int index = 0;  // Identifies the cgroup file, mount or rlimit.
};
absl::Status ToStatus(const LaunchFailure& failure, const Command& command);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_PROCESS_PROCESS_H_
