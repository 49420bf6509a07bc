// Where a cgroup is in each hierarchy, and access to its files.

#ifndef QUORATE_PROD_CONTAINERS_CGROUPS_PATHS_H_
#define QUORATE_PROD_CONTAINERS_CGROUPS_PATHS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::prod {

// The directories of one cgroup; empty where a hierarchy is not used. A
// controller is on cgroup v2 if its directory equals `unified`. Hierarchies of
// v1 that are mounted together have equal directories too.
struct CgroupPaths {
  std::string unified;
  std::string cpu;
  std::string memory;
  std::string pids;
  // Used only without `unified`, which kills and accounts for CPU time itself.
  std::string cpuacct;
  std::string freezer;

  bool operator==(const CgroupPaths&) const = default;

  bool empty() const { return *this == CgroupPaths(); }
  bool IsV2(const std::string& directory) const {
    return !directory.empty() && directory == unified;
  }
  // The fields, in the order above.
  std::array<std::string*, 6> Fields();
  // Each directory once, in the order above.
  std::vector<std::string> Directories() const;
  CgroupPaths Child(absl::string_view name) const;
};

// The cgroups of a process, from its /proc/PID/mountinfo and /proc/PID/cgroup.
// With a `path` that is not empty, that cgroup of each hierarchy instead. The
// controllers are those of v1 only.
CgroupPaths FindCgroups(absl::string_view mountinfo, absl::string_view cgroup,
                        absl::string_view path);

absl::Status WriteCgroupFile(const std::string& directory,
                             absl::string_view name, absl::string_view value);
// Empty if the file cannot be read, as when the cgroup is gone.
std::string ReadCgroupFile(const std::string& directory,
                           absl::string_view name);
// The number in `text`, or in its line "KEY NUMBER". 0 if there is none.
uint64_t CgroupNumber(absl::string_view text, absl::string_view key = "");

// The names of the child cgroups.
std::vector<std::string> ChildCgroups(const std::string& directory);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CGROUPS_PATHS_H_
