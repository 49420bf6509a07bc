// Draws the tasks of Swarm.Launches. It checks that each container gets exactly
// what the rules say, and that each task ends only as they or a fault allow.

#ifndef QUORATE_SCENARIOS_AGENT_LAUNCHES_TASK_LEDGER_H_
#define QUORATE_SCENARIOS_AGENT_LAUNCHES_TASK_LEDGER_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/agent/launches/model_host.h"
#include "scenarios/agent/launches/rules.h"
#include "sim/tests/executor/executor_world.h"

namespace quorate::scenarios {

struct DrawnTask {
  // Whether it runs, and will until something ends it.
  bool is_steady() const {
    return has_run && !ended && !may_end && !was_killed && !saw_reboot &&
           !traits.contains("ends");
  }

  std::string id;
  Traits traits;
  RuleLines lines;
  Facts variables;
  std::vector<std::string> refusals;  // Any of them may be the reported one.

  std::string container;  // Empty until it has started.
  int starts = 0;
  Facts child;  // What the latest container inside it was given.
  std::optional<mesos::v1::TaskStatus> status;
  bool has_run = false;  // TASK_RUNNING was reported.
  bool ended = false;

  bool may_end = false;  // The caller judges its end.
  bool was_killed = false;
  // These faults count only before it has run, except for a reboot.
  bool saw_crash = false;
  bool saw_disk_errors = false;
  bool saw_reboot = false;
};

class TaskLedger {
 public:
  // Every task has the traits in `agent`. The references outlive the ledger.
  TaskLedger(sim::ExecutorWorld& w, ModelHost& host, Traits agent);
  ~TaskLedger();

  DrawnTask& Launch(io::Random& random, const DrawOdds& odds, Traits traits,
                    Facts variables);
  void Kill(DrawnTask& task);
  // Sets a flag of each task that has not run yet.
  void MarkStarting(bool DrawnTask::* fault);

  // Returns the tasks that have not ended, after judging the latest updates.
  std::vector<DrawnTask*> Live();
  // Waits until each task is steady or has ended, which must not take long.
  void Settle();
  // Gives up the launches that a fault has kept from the agent's disk.
  void ForgetLostLaunches();

  // The task's latest status, and its containers.
  Facts Observe(const DrawnTask& task);
  void Fail(const DrawnTask& task, const std::string& what);

 private:
  void OnStart(const io::ContainerSpec& spec);
  void ReadUpdates();
  void JudgeEnd(const DrawnTask& task);

  sim::ExecutorWorld& w_;
  ModelHost& host_;
  const Traits agent_;
  std::map<std::string, DrawnTask> tasks_;
  size_t updates_read_ = 0;
};

// Adds the JSON form of `message` below `key`.
void AddMessage(const google::protobuf::Message& message,
                const std::string& key, Facts& facts);

// Merges the text format into `message`, which may stay incomplete.
void MergeText(const std::string& text, google::protobuf::Message& message);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_LAUNCHES_TASK_LEDGER_H_
