// Processes of this machine: who they are, and how to start one.

#ifndef QUORATE_PROD_RUNTIME_PROCESS_H_
#define QUORATE_PROD_RUNTIME_PROCESS_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/containers.h"
#include "prod/runtime/posix.h"
#include "prod/runtime/supervision.h"

namespace quorate::prod {

// From /proc/<pid>/stat.
struct ProcessStat {
  pid_t pid = 0;
  char state = '?';
  pid_t parent = 0;
  pid_t group = 0;
  pid_t session = 0;
  // In ticks since boot: with the pid it names a process for good.
  uint64_t start_time = 0;
  // Including the children that it has reaped.
  uint64_t user_ticks = 0;
  uint64_t system_ticks = 0;
  uint32_t threads = 0;
  uint64_t resident_pages = 0;

  // Has ended, but nobody has asked for its status yet.
  bool zombie() const { return state == 'Z' || state == 'X'; }
};
// NotFound only when there is no such process: without a free descriptor, for
// one, nothing can be said.
absl::StatusOr<ProcessStat> ReadProcessStat(pid_t pid);
// All that this process may look at.
absl::StatusOr<std::vector<ProcessStat>> AllProcesses();

// A descriptor of exactly this process. NotFound when it is gone.
absl::StatusOr<UniqueFd> OpenProcess(pid_t pid, uint64_t start_time);

absl::Status SignalProcess(const UniqueFd& process, int signal);

// The kernel gives each new session an autogroup with a number of its own,
// which, unlike the session's id, does not come back. "-" when this kernel
// has none, or the process is gone.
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
  // In the session of this process, in a process group of its own, and killed
  // when this process ends. Otherwise the leader of a new session.
  bool nested = false;
  std::string stdin_path;
  // May be null. Its limits are the caller's business.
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

// A child that has not yet become the program. It says one byte on `report`
// when it leads its session or group, then waits for one on `go`, then becomes
// the program, whereupon `report` ends, or sends a LaunchFailure there and
// ends. When `go` is closed it ends as well: this process has died.
struct Child {
  pid_t pid = 0;
  UniqueFd process;
  UniqueFd report;  // Non-blocking.
  UniqueFd go;
  // With a supervisor: has the program's pid, in decimal, when `report` ends.
  UniqueFd main_pid;
};

// ResourceExhausted, or PermissionDenied (of the user).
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
  int index = 0;  // Of the cgroup file, mount or rlimit.
};
absl::Status ToStatus(const LaunchFailure& failure, const Command& command);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_RUNTIME_PROCESS_H_
