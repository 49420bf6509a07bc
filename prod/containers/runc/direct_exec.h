// Starts further processes in a container without its runtime.
//
// `runc exec` starts two Go programs and compiles the seccomp profile, each
// time. Here the agent compiles each profile once, and mesos-init applies the
// confinement (exec_plan.h). It runs from a sealed copy in memory, because a
// container can make its process execute /proc/self/exe.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_DIRECT_EXEC_H_
#define QUORATE_PROD_CONTAINERS_RUNC_DIRECT_EXEC_H_

#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/containers.h"
#include "io/isolation.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

class DirectExec {
 public:
  explicit DirectExec(std::string init_program)
      : init_program_(std::move(init_program)) {}

  // `spec` runs `RUNTIME exec --detach` for `process_file`. Makes it run
  // mesos-init first, which needs this object to exist. An error says which
  // confinement only the runtime can reproduce, and leaves `spec` unchanged.
  absl::Status Rewrite(const std::string& bundle,
                       const std::string& process_file,
                       const io::Isolation& isolation, io::ContainerSpec* spec);

 private:
  // Returns the path of the sealed copy.
  absl::StatusOr<std::string> Program();
  absl::StatusOr<std::string> FilterOf(const std::string& bundle);

  const std::string init_program_;
  UniqueFd copy_;
  std::string program_;        // The path of `copy_`.
  std::string cgroup_mounts_;  // Lines of mountinfo. Read on first use.
  // By the text of the profile.
  std::map<std::string, absl::StatusOr<std::string>> filters_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_DIRECT_EXEC_H_
