// What the agent asks of mesos-init in place of `runc exec --detach`:
//
//   mesos-init --enter=3 PLAN_FILE RUNTIME ARGUMENT...
//
// It removes PLAN_FILE, starts the process, writes its pid to the pid file and
// exits with 0. If the container lacks the program, it says so in the log and
// exits with 1. After any other failure nothing has run, and it executes
// RUNTIME instead.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_EXEC_PLAN_H_
#define QUORATE_PROD_CONTAINERS_RUNC_EXEC_PLAN_H_

#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>

namespace quorate::prod {

// Raise the number with each change of the plan: an upgrade replaces the
// program while the old agent still runs.
inline constexpr char kEnterOption[] = "--enter=3";

// The package's profile, which keeps those of the host out of containers.
inline constexpr char kAppArmorProfile[] = "quorate-container";

// The beginning of PLAN_FILE. The seccomp filter's instructions and the groups
// follow, and then these strings, each ended by NUL: the pid file, the log, the
// working directory, the directory of the cgroup v2 or "", the `tasks` files of
// the cgroups v1, the arguments, and the variables.
struct ExecPlan {
  pid_t main_pid = 0;  // The process whose namespaces are entered.
  // The root of its mount namespace, which proves that the pid is not reused.
  dev_t root_device = 0;
  ino_t root_inode = 0;

  uid_t uid = 0;
  gid_t gid = 0;
  // Bit N stands for the capability with number N.
  uint64_t bounding = 0;
  uint64_t effective = 0;
  uint64_t permitted = 0;
  uint64_t inheritable = 0;
  uint64_t ambient = 0;
  bool no_new_privileges = false;
  char apparmor_profile[32] = {};  // Empty if there is none.
  bool has_rlimit[RLIM_NLIMITS] = {};
  rlimit rlimits[RLIM_NLIMITS] = {};

  uint32_t instructions = 0;  // 0 means unconfined.
  uint32_t groups = 0;
  uint32_t cgroups = 0;
  uint32_t arguments = 0;
  uint32_t variables = 0;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_EXEC_PLAN_H_
