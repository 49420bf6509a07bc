// The lifecycle of tasks: launches, updates, acknowledgements and kills, the
// loss of tasks with their agent, and their return when it reregisters.

#ifndef QUORATE_CORE_MASTER_TASKS_TASKS_H_
#define QUORATE_CORE_MASTER_TASKS_TASKS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/master/state/context.h"
#include "core/master/tasks/validation.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

class Tasks {
 public:
  explicit Tasks(Context& context);

  // Calls of a framework.

  // Requires that `task` has its allocation marks, and that its validation
  // returned `demand`.
  void Launch(Framework& framework, Agent& agent,
              const mesos::v1::TaskInfo& task, TaskDemand demand,
              const std::string& role);
  // Launches the tasks of a group, which the agent starts together. The
  // requirements are as for Launch.
  void LaunchGroup(Framework& framework, Agent& agent,
                   const mesos::v1::TaskGroupInfo& group,
                   std::vector<TaskDemand> demands, const std::string& role);
  void Kill(Framework& framework, const mesos::v1::scheduler::Call::Kill& call);
  void Acknowledge(Framework& framework,
                   const mesos::v1::scheduler::Call::Acknowledge& call);

  // Messages of a registered agent.

  void OnStatusUpdate(Agent& agent, wire::StatusUpdate update);
  // Takes over the tasks and executors that a reregistered agent reports, asks
  // it about the tasks that it omits, and resends the kills that it has missed.
  // The frameworks of its tasks must be known or completed.
  void OnReregistered(Agent& agent, const wire::ReregisterAgent& message);

  // Describes what happens to the tasks of an agent that is lost.
  struct Loss {
    mesos::v1::TaskStatus::Reason reason =
        mesos::v1::TaskStatus::REASON_AGENT_REMOVED;
    std::string message;
    // The state that PARTITION_AWARE frameworks receive; the others get
    // TASK_LOST. Tasks that are TASK_UNREACHABLE may come back.
    mesos::v1::TaskState state = mesos::v1::TASK_UNREACHABLE;
    std::optional<mesos::v1::TimeInfo> unreachable_time;
  };
  // Loses all tasks and executors of the agent.
  void Lose(Agent& agent, const Loss& loss);
  // Loses the tasks and executors of frameworks that do not checkpoint. They do
  // not survive a restart of the agent, which is the usual cause of a lost
  // connection.
  void LoseUncheckpointed(Agent& agent);
  // Completes the unreachable tasks of the agent, which will not come back.
  void GiveUpUnreachable(const std::string& agent_id, const Loss& loss);

  // Marks all tasks of a removed framework as killed, without sending updates.
  void EndAll(Framework& framework);

 private:
  using Key = std::pair<std::string, std::string>;  // Framework and task.

  // `place` holds the task's place in its group, if any.
  void Run(Framework& framework, Agent& agent, const mesos::v1::TaskInfo& task,
           TaskDemand demand, const std::string& role,
           const wire::Launch& place);
  void LoseTask(Framework& framework, Task& task, const Loss& loss);
  void LoseTasksOf(Agent& agent, Framework& framework, const Loss& loss);
  void Complete(Framework& framework, Task& task);
  // Completes the task without sending an update. If it is not terminal, it
  // counts as killed.
  void End(Framework& framework, Task& task,
           mesos::v1::TaskStatus::Reason reason, const std::string& message);
  void CountTerminal(const Framework& framework, mesos::v1::TaskState state,
                     const mesos::v1::TaskStatus& status);
  // Makes the agent stop resending that update.
  void SendAcknowledgement(Agent& agent, const std::string& framework_id,
                           const mesos::v1::TaskID& task_id,
                           const std::string& uuid);
  // Asks the agent to report which of these tasks it does not have.
  void AskAbout(Agent& agent, const Framework& framework,
                const std::vector<std::string>& task_ids);
  void SendKill(Agent& agent, const std::string& framework_id,
                const std::string& task_id,
                const mesos::v1::KillPolicy& policy);

  // Parts of OnReregistered.
  void Readmit(Agent& agent, Framework& framework, const wire::AgentTask& task);
  // Kills a reported task whose id the framework has reused for a later task.
  void Dismiss(Agent& agent, Framework& framework,
               const wire::AgentTask& listed);
  void Displace(Framework& framework, Task& earlier);
  void ReadmitExecutors(Agent& agent, const wire::ReregisterAgent& message);
  void AskAboutUnlisted(Agent& agent, const std::set<Key>& listed);
  void RepeatKills(Agent& agent);

  Context& context_;
  uint64_t launches_ = 0;
};

// Appends `status` to the statuses that operators see. It replaces the last one
// if both have the same state.
void RecordStatus(mesos::v1::Task& task, mesos::v1::TaskStatus status);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_TASKS_H_
