// A Git repository, and the programs of the tasks that follow it. Each runs the
// real follower and the real `mesos deploy`, on its task's host and with its
// task's token. Only git and the builder are simulated.

#ifndef QUORATE_SIM_CLUSTER_STACK_GIT_SERVER_H_
#define QUORATE_SIM_CLUSTER_STACK_GIT_SERVER_H_

#include <map>
#include <string>
#include <vector>

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack {

class GitServer {
 public:
  struct Commit {
    std::string compose;
    io::Duration build_time = 2s;
    int failing_builds = 0;  // So many of its first builds fail.
    int builds = 0;          // So many have begun.
    // It mounts a submodule to which access is refused.
    bool lacks_submodule = false;
    // A force-push has put the next commit in its place.
    bool is_withdrawn = false;
  };

  // `stack` outlives this object.
  explicit GitServer(Stack& stack) : stack_(stack) {}
  ~GitServer();

  // A service `web` with a migration. Both build the same image, and have the
  // variable REVISION. `script` is the command of `web`.
  static std::string ComposeOf(int release,
                               const std::string& script = "sleep 1000000");

  // The id of a commit is "c" and its position, counted from 1.
  std::string head() const { return absl::StrCat("c", commits.size()); }

  // Both ignore an instance that is no follower.
  void OnStarted(const Instance& instance);
  void OnEnded(const Instance& instance);
  void CrashFollowers();

  std::vector<Commit> commits;
  io::Instant down_until;

 private:
  class Follower;

  Stack& stack_;
  std::map<std::string, Process*> followers_;  // By container id.
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_GIT_SERVER_H_
