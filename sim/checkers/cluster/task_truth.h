// C6: what frameworks are told of their tasks is what happens on the machines,
// and what runs there is left alone.
//
// * A task's command starts once for each time that its framework has asked for
//   it, whatever restarts in between: agents, executors, masters.
// * It ends by itself, unless its framework wanted otherwise, its agent was
//   marked gone, shut down or away for too long, its machine lost power or its
//   disk meanwhile, or a fault has struck its own container or executor.
// * A framework hears TASK_RUNNING only of what was started, TASK_FINISHED
//   only of what ended well, and no end at all of what still runs. (That an
//   agent is out of reach is no end.)
//   For TASK_GONE_BY_OPERATOR the operator answers.
// * What it was told to be over does not start any more, unless it asks anew.
// * What became of all that it has asked for is told, and what it believes to
//   run does run, or it will be told: when all is quiet, Unsettled is empty.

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

  // The framework asks for the task, for the first time or, when it has ended,
  // once more.
  void Asked(const std::string& framework_id, const std::string& task_id);
  // The framework was told this of the task: "TASK_RUNNING".
  void Told(const std::string& framework_id, const std::string& task_id,
            const std::string& state);
  // The framework wants the task to end.
  void KillWanted(const std::string& framework_id, const std::string& task_id);
  // A master has removed the framework: all its tasks are to end, and nobody is
  // told.
  void FrameworkRemoved(const std::string& framework_id);
  // The agent on that host was marked gone, or shut down: what it runs is to
  // end. Until another one begins there.
  void AgentGone(const std::string& host);
  void AgentBegins(const std::string& host) { gone_hosts_.erase(host); }
  // Its disk was emptied, restored or copied over: the agent may know nothing
  // of what was asked for by now, and end it.
  void DiskReplaced(const std::string& host);
  // It has been away so long that executors may give up what runs there now.
  void Abandoned(const std::string& host);

  // Of what Watch sees.
  void Started(const std::string& container_id, const std::string& framework_id,
               const std::string& task_id, const std::string& host = "");
  // Without a status: with the power of its machine.
  void Ended(const std::string& container_id, std::optional<int> wait_status);

  // Tasks that were started, and those of them that run now.
  int started() const { return started_; }
  int running() const { return static_cast<int>(running_.size()); }
  // Tasks that were last told to be TASK_RUNNING and are not, those of which
  // nothing was told, and those that run although their framework was removed
  // or their agent is gone, in words; empty for none.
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
    std::string name;  // Since it was started.
    std::string host;  // Where it was last started.
    std::string told;  // Last.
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
  std::map<std::string, io::Instant> replaced_;  // The disk of that host.
  std::optional<io::Instant> last_replaced_;     // That of any.
  int started_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_TASK_TRUTH_H_
