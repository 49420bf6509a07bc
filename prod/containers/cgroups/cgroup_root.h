// The cgroup below which one agent keeps its containers.
//
// Its name identifies the agent, so agents on one machine never see each
// other's containers. It exists only while it has containers.

#ifndef QUORATE_PROD_CONTAINERS_CGROUPS_CGROUP_ROOT_H_
#define QUORATE_PROD_CONTAINERS_CGROUPS_CGROUP_ROOT_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/backoff.h"
#include "prod/containers/cgroups/paths.h"
#include "prod/event_loop.h"

namespace quorate::prod {

struct CgroupOptions {
  // A name: the root is "NAME-OWNER" below this process's own cgroups. An
  // absolute path: the root is "mesos-OWNER" below that cgroup.
  std::string root = "mesos";
  // On v2, a cgroup that has processes cannot give controllers to its children.
  // If limits are needed, the root then goes beside this process's cgroup.
  bool need_limits = false;
  // Uses only the hierarchies of v1, even if the unified one is mounted too.
  bool v1_only = false;
  // Containers must leave memory and threads to the host.
  bool reserve_for_host = false;
};

class CgroupRoot {
 public:
  // Finds out which hierarchies this process may use. `list_file` remembers the
  // roots of earlier runs, which may have been elsewhere.
  CgroupRoot(EventLoop* loop, const CgroupOptions& options,
             const std::string& owner, std::string list_file);

  // Empty if no hierarchy can be used.
  const CgroupPaths& paths() const { return paths_; }
  // Why a controller or a hierarchy is missing; empty if none is.
  const std::string& problem() const { return problem_; }

  // Creates the root if it is missing.
  absl::Status Create();
  // Removes the roots that have no containers.
  void RemoveIfEmpty();

  // Kills and removes the container cgroups below all roots, except for the
  // directories in `keep`. Retries in the background until they are gone.
  void RemoveOrphans(const std::set<std::string>& keep);

 private:
  void Detect(const CgroupOptions& options, const std::string& owner);
  void DetectV2Controllers(const CgroupOptions& options, CgroupPaths* base);
  void DropUnwritable();
  void Note(absl::string_view problem);
  void RetryOrphans(Backoff backoff);

  EventLoop* const loop_;
  const std::string list_file_;
  CgroupPaths paths_;
  std::string problem_;
  std::set<std::string> roots_;  // As in list_file_.
  std::vector<std::string> orphans_;
  io::Timer retry_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CGROUPS_CGROUP_ROOT_H_
