// Chooses between the OCI runtimes runc and crun.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_RUNTIME_CHOICE_H_
#define QUORATE_PROD_CONTAINERS_RUNC_RUNTIME_CHOICE_H_

#include <string>

namespace quorate::prod {

inline constexpr char kAutomaticRuntime[] = "auto";
// Runtimes resolve an absolute cgroup path below this directory.
inline constexpr char kCgroupMount[] = "/sys/fs/cgroup";

struct RuntimeChoice {
  std::string program;  // For new containers: a path, or a name in PATH.
  // For containers of earlier releases, whose bundles name no runtime.
  std::string former_program;
  bool is_crun = false;
};

// `wanted` is a program or kAutomaticRuntime, which prefers crun wherever it
// works. Blocks while it asks the program for its version.
RuntimeChoice ChooseRuntime(const std::string& wanted, bool has_cgroups);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_RUNTIME_CHOICE_H_
