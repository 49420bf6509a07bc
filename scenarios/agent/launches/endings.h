// The ways in which all tasks of the agent end, at the end of a run of
// Swarm.Launches.

#ifndef QUORATE_SCENARIOS_AGENT_LAUNCHES_ENDINGS_H_
#define QUORATE_SCENARIOS_AGENT_LAUNCHES_ENDINGS_H_

#include <string>
#include <vector>

#include "scenarios/agent/launches/agent_operator.h"

namespace quorate::scenarios {

class Endings {
 public:
  // The references outlive the object.
  Endings(sim::ExecutorWorld& w, TaskLedger& ledger, AgentOperator& agent,
          io::Random& random)
      : w_(w), ledger_(ledger), operator_(agent), random_(random) {}

  // Ends the tasks in a random way, and leaves a registered agent. A drain is
  // interrupted by a restart if `restarts` is set.
  void EndAllTasks(bool restarts);

 private:
  void Drain(bool marks_gone, bool restarts);
  void RemoveFramework();
  void Retire(bool by_signal);
  void PowerOff();

  void ExpectDrained(mesos::v1::TaskState state);
  void ExpectStopped();
  void AwaitExit(int code);
  void Expect(bool holds, const std::string& otherwise);

  sim::ExecutorWorld& w_;
  TaskLedger& ledger_;
  AgentOperator& operator_;
  io::Random& random_;
  std::vector<DrawnTask*> tasks_;  // Those that were live at the beginning.
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_LAUNCHES_ENDINGS_H_
