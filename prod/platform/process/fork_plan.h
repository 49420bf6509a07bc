// What Fork (process.h) hands to its child.

#ifndef QUORATE_PROD_PLATFORM_PROCESS_FORK_PLAN_H_
#define QUORATE_PROD_PLATFORM_PROCESS_FORK_PLAN_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "io/isolation.h"
#include "prod/platform/process/process.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

struct Identity {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups;
};

using SupervisorMain = int (*)(int argc, const char* const* argv);

// Everything that the child needs, prepared before the fork: between fork and
// exec the child may neither allocate nor call functions that are not
// async-signal-safe. A field that the child reads needs a place in
// fork_request.cc.
struct ForkPlan {
  Command command;
  io::Isolation isolation;
  std::vector<std::string> programs;  // To be tried in turn.
  std::vector<std::string> variables;
  std::vector<char*> argv;
  std::vector<char*> envp;
  std::optional<Identity> identity;  // The user that the child becomes.

  UniqueFd pid_namespace;            // Joined before the second fork.
  std::vector<UniqueFd> namespaces;  // Joined after the second fork.
  int new_namespaces = 0;            // For unshare(2).
  std::string shm_options;

  // With Isolation::logs: the pipes of the output and of the error stream, and
  // the supervisor's option.
  UniqueFd log_readers[2];
  UniqueFd log_writers[2];
  std::string log_option;

  UniqueFd owner;  // For kSupervisorOwnerFd.
  pid_t parent = 0;
  int report = -1;
  int go = -1;
  int main_pid = -1;

  // A fork server sets these. Its child calls `supervise` instead of executing
  // the supervisor.
  bool in_first_cgroup = false;
  SupervisorMain supervise = nullptr;
};

// The array that execve(2) takes. It points into `strings`.
inline std::vector<char*> ExecPointers(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Blocks all signals, or none.
void BlockSignals(bool all);
void ResetSignalHandlers();

// Like open(2), for a path that may be guarded (io/guarded_path.h). A new file
// gets mode 0644. Async-signal-safe.
int OpenGuarded(const char* path, int flags);

// Like fork(2), without the C library's handlers; `flags` are CLONE_*.
pid_t RawFork(int flags);

[[noreturn]] void RunChild(const ForkPlan& plan);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_PROCESS_FORK_PLAN_H_
