// Task groups on the agent. The master sends a group as one RunTask for each
// task. The agent launches all of a group's tasks or none of them.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_TASK_GROUPS_H_
#define QUORATE_CORE_AGENT_EXECUTORS_TASK_GROUPS_H_

#include <string>
#include <vector>

#include "core/agent/state/model.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

class GroupAssembler {
 public:
  // Returns the whole group with its last task, and nothing before.
  std::vector<wire::RunTask> Add(wire::RunTask message);

  // The link broke. The master learns of the lost tasks when the agent
  // registers again without them.
  void Reset() { partial_.clear(); }

 private:
  std::vector<wire::RunTask> partial_;
};

// True if both tasks were launched in one group.
bool InSameGroup(const Task& a, const Task& b);

// The ids of the queued tasks of the group of `task`, including its own, in
// order. A task without a group is alone.
std::vector<std::string> QueuedGroupOf(const Executor& executor,
                                       const Task& task);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_TASK_GROUPS_H_
