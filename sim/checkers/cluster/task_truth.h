// C6: the task states that frameworks receive match what happens on the hosts,
// and running tasks are left alone.
//
// * A task's command starts once for each launch that its framework requested,
//   across restarts of agents, executors and masters.
// * A task ends by itself, unless its framework killed it, its agent was marked
//   gone, shut down or absent for too long, its host lost power or its disk, or
//   its own container or executor had a fault.
// * A framework receives TASK_RUNNING only for a task that started,
//   TASK_FINISHED only for one that succeeded, and no terminal state for one
//   that still runs. TASK_UNREACHABLE is not terminal, and the operator is
//   responsible for TASK_GONE_BY_OPERATOR.
// * A task that was reported as ended does not start unless it is launched
//   again.
// * The outcome of every launch is reported, and so is the end of every task
//   that was reported as running: in a quiescent cluster, Unsettled is empty.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_TASK_TRUTH_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_TASK_TRUTH_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

class TaskTruth {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit TaskTruth(World& world) : world_(world) {}

  // Watches the commands that executors run on `host`, which the checker
  // outlives.
  void Watch(Host& host);

  // The framework launches the task, for the first time or again after its end.
  void Asked(const std::string& framework_id, const std::string& task_id);
  // The framework has received this state of the task, such as "TASK_RUNNING".
  void Reported(const std::string& framework_id, const std::string& task_id,
                const std::string& state);
  // The framework wants the task to end.
  void KillWanted(const std::string& framework_id, const std::string& task_id);
  // A master has removed the framework. All its tasks must end, and no updates
  // are delivered for them.
  void FrameworkRemoved(const std::string& framework_id);
  // The agent on this host was marked gone or shut down, so its tasks must end.
  // This lasts until another agent begins there.
  void AgentGone(const std::string& host);
  void AgentBegins(const std::string& host) { gone_hosts_.erase(host); }
  // The host's disk was wiped, restored or overwritten. Its agent may not know
  // the tasks that were launched so far, and may end them.
  void DiskReplaced(const std::string& host);
  // The agent has been absent so long that executors may kill their tasks.
  void Abandoned(const std::string& host);

  // Watch calls this when a command starts.
  void Started(const std::string& container_id, const std::string& framework_id,
               const std::string& task_id, const std::string& host = "");
  // `wait_status` is empty if the host lost power.
  void Ended(const std::string& container_id, std::optional<int> wait_status);

  // The number of tasks that were started, and of those that run now.
  int started() const { return started_; }
  int running() const { return static_cast<int>(running_.size()); }
  // Describes the tasks that were last reported as TASK_RUNNING but do not run,
  // that have had no update, or that run although their framework was removed
  // or their agent is gone. Returns "" if there are none.
  std::string Unsettled() const;

  // From now on a framework that has never called Asked is not judged: it is
  // not a test framework, and has checkers of its own.
  void AllowOtherFrameworks() { allows_others_ = true; }
  bool Judges(const std::string& framework_id) const {
    return !allows_others_ || reporting_.count(framework_id) > 0;
  }

 private:
  struct Task {
    int asked = 0;
    int started = 0;
    bool runs = false;
    bool ended_well = false;
    bool kill_wanted = false;
    bool given_up = false;  // with its framework
    bool gone = false;      // with its agent
    io::Instant first_asked;
    std::string name;      // Set when the task starts.
    std::string host;      // Where it was last started.
    std::string reported;  // The last state that the framework received.
  };

  bool IsForgotten(const Task& task) const;

  World& world_;
  bool allows_others_ = false;
  std::set<std::string> reporting_;  // The frameworks that called Asked.
  // By framework and task id.
  std::map<std::string, std::map<std::string, Task>> tasks_;
  std::map<std::string, Task*> running_;  // by container
  std::set<std::string> removed_frameworks_;
  std::set<std::string> gone_hosts_;
  // When each host's disk was replaced.
  std::map<std::string, io::Instant> replaced_;
  std::optional<io::Instant> last_replaced_;  // The latest time in `replaced_`.
  int started_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_TASK_TRUTH_H_
