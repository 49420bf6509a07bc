// The cgroup of one container, on cgroup v1, v2 or a mixture of both.
//
//   c-ID/               limits, which also cover the cgroups below
//     leaf/             the processes (v2 only, where inner cgroups have none)
//     c-ID.CHILD/       a child container
//     anything else     made by a container runtime; part of this container

#ifndef QUORATE_PROD_CONTAINERS_CGROUPS_CGROUP_H_
#define QUORATE_PROD_CONTAINERS_CGROUPS_CGROUP_H_

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "io/isolation.h"
#include "prod/containers/cgroups/paths.h"

namespace quorate::prod {

inline constexpr char kContainerCgroupPrefix[] = "c-";

// Lets the children of `paths` use the v2 controllers that `paths` names.
absl::Status EnableControllers(const CgroupPaths& paths);

// Sends SIGKILL to every process in and below a directory of any hierarchy.
// Processes can fork meanwhile, so repeat it until the removal succeeds.
void KillCgroupTree(const std::string& directory);
// FailedPrecondition while a process is left. OK if it does not exist.
absl::Status RemoveCgroupTree(const std::string& directory);

// A handle; it can be copied, and destroying it changes nothing.
class Cgroup {
 public:
  explicit Cgroup(CgroupPaths paths) : paths_(std::move(paths)) {}

  // Where the cgroup of container `id` belongs.
  static CgroupPaths PathsOf(const CgroupPaths& parent, absl::string_view id);

  // The parent cgroup must exist. After an error, call Remove.
  absl::Status Create() const;
  // A single-threaded process joins by writing "0" to each of these.
  std::vector<std::string> JoinFiles() const;

  // FailedPrecondition for a limit whose controller is missing.
  absl::Status SetLimits(const io::ContainerLimits& limits) const;
  // Never lowers the hard memory limit. Skips missing controllers, which a
  // container lacks if it was started under other flags.
  absl::Status UpdateLimits(const io::ContainerLimits& limits) const;

  // The cgroup's processes. Those of child containers are included only if
  // `with_children` is set.
  std::vector<pid_t> Processes(bool with_children) const;
  // The processes of this container, not of a child, that the kernel killed.
  uint64_t OomKills() const;
  bool HadOomKill() const { return OomKills() > 0; }
  bool measures_cpu() const {
    return !paths_.unified.empty() || !paths_.cpuacct.empty();
  }
  bool measures_memory() const { return !paths_.memory.empty(); }
  // Overwrites the fields that this cgroup measures.
  void Measure(io::ContainerUsage* usage) const;

  // The directory with cgroup.freeze or freezer.state. May be empty.
  std::string Freezer() const {
    return paths_.freezer.empty() ? paths_.unified : paths_.freezer;
  }
  // False if only an ancestor is frozen.
  bool IsFrozen() const;
  absl::Status Thaw() const;

  // As the two functions above, for all hierarchies.
  void Kill() const;
  absl::Status Remove() const;

 private:
  absl::Status SetCpu(const io::ContainerLimits& limits) const;
  absl::Status SetMemory(const io::ContainerLimits& limits,
                         bool may_lower) const;
  absl::Status SetPids(const io::ContainerLimits& limits) const;
  void MeasureCpu(io::ContainerUsage* usage) const;
  void MeasureMemory(io::ContainerUsage* usage) const;

  CgroupPaths paths_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CGROUPS_CGROUP_H_
