// The project "news", which the cluster deploys from a Git repository. It has
// two invariants of its own: what runs is the last release that was asked for
// and works, and each request runs its migration once.

#ifndef QUORATE_SIM_USER_MODEL_FOLLOWED_H_
#define QUORATE_SIM_USER_MODEL_FOLLOWED_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/cluster/stack/git_server.h"

namespace quorate::sim::stack::model {

class Model;

struct Followed {
  struct Release {
    bool works = true;
    // The commits and commands that may each deploy it once.
    size_t requests = 1;
    std::set<std::string> migrations = {};  // The versions that have run.
    bool is_cancelled = false;  // The user was told so before it started.
  };

  static bool Has(const Instance& each) {
    return each.app.starts_with("/news/");
  }

  GitServer git;
  std::map<int, Release> releases = {};  // The last one is the branch's.
  std::set<int> possible = {0};  // Those that may run in the end; 0 is none.
  bool may_be_overruled = false;
  bool may_be_stopped = false;
  // When a step first touched the project after the last checkpoint.
  std::optional<io::Instant> unsettled_since = {};
};

void OnFollowedStarted(Model& m, const Instance& instance);
// The branch gets a commit that the cluster's backup lacks, and that may have
// been rolled back since. It must wait for the user.
void PushAfterBackup(Model& m);
// Checks the invariants in a calm cluster, and leaves a working commit
// deployed.
void SettleFollowed(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_FOLLOWED_H_
