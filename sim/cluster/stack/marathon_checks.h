// Runs the checkers of sim/checkers/marathon on the leaders of a testbed, after
// each event. It also fails the run if a task starts twice, so it does not suit
// a service that is restarted in place.
//
// They read Marathon's state. Swarm.Stack judges only what a user sees, and
// does without them.

#ifndef QUORATE_SIM_CLUSTER_STACK_MARATHON_CHECKS_H_
#define QUORATE_SIM_CLUSTER_STACK_MARATHON_CHECKS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "sim/checkers/marathon/acknowledged_changes.h"
#include "sim/checkers/marathon/backends.h"
#include "sim/checkers/marathon/canary_limits.h"
#include "sim/checkers/marathon/decisions.h"
#include "sim/checkers/marathon/resident_volumes.h"
#include "sim/cluster/network/haproxy_node.h"
#include "sim/cluster/stack/testbed.h"

namespace quorate::sim::stack {

class MarathonChecks {
 public:
  // `bed` outlives this object, which sets its Instances::on_started.
  explicit MarathonChecks(Testbed& bed);
  ~MarathonChecks();
  MarathonChecks(const MarathonChecks&) = delete;
  MarathonChecks& operator=(const MarathonChecks&) = delete;

  // Starts a load balancer, whose servers must settle too.
  HaproxyNode& AddHaproxy();
  // A client is about to ask for that, so the kill may break the strategy.
  void MayKill(const Instance& task) {
    requested_kills_.insert(task.task_id());
  }

  // That of the newest leader; null while there is none.
  const marathon::State* state();
  ResidentVolumes& volumes() { return volumes_; }
  // The number of the apps' tasks that have started.
  size_t started() const { return started_.size(); }

  // How the hosts and the leader's state fall short of the definitions: a
  // deployment has not ended, a task is an orphan, an app has too few or too
  // many instances, an upgrade has succeeded and left an old task, a volume has
  // leaked, or the load balancer lags. Empty if they do not.
  std::string Unsettled();
  // Fails the run unless that is empty in time.
  void AwaitSettled(io::Duration at_most);

 protected:
  Testbed& bed_;
  ResidentVolumes volumes_;
  AcknowledgedChanges acknowledged_;
  CanaryLimits canaries_;

 private:
  struct Term {
    uint64_t epoch = 0;
    std::unique_ptr<Decisions> decisions;
  };

  void OnStarted(const Instance& task);
  void Check(FrameworkHostNode& node);

  Backends backends_;
  HaproxyNode* haproxy_ = nullptr;
  std::set<std::string> started_;
  std::set<std::string> requested_kills_;
  std::map<std::string, Term> terms_;  // By host.
  uint64_t newest_epoch_ = 0;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_MARATHON_CHECKS_H_
