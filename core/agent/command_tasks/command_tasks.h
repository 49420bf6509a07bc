// What the agent's command tasks (command_task.h) share.

#ifndef QUORATE_CORE_AGENT_COMMAND_TASKS_COMMAND_TASKS_H_
#define QUORATE_CORE_AGENT_COMMAND_TASKS_COMMAND_TASKS_H_

#include <functional>
#include <memory>
#include <string>

#include "core/agent/command_tasks/command_task.h"
#include "core/agent/command_tasks/stand_in_keeper.h"
#include "core/framework/executor/task_records.h"

namespace quorate::agent {

class CommandTasks {
 public:
  // All references outlive the object.
  CommandTasks(io::Environment& environment, const AgentOptions& options,
               Containerizer& containerizer, Consoles& consoles,
               decltype(CommandTask::Context::update) update);

  // Whether new command tasks run without an executor process.
  bool enabled() const;

  // Sets the executor's `command_task`.
  CommandTask& Add(const mesos::v1::FrameworkInfo& framework,
                   Executor& executor);

  // Call at startup. Destroys the stand-in of the previous agent, and then
  // reads the tasks' records.
  void TakeOver(std::function<void()> done);
  // Returns a container's record from TakeOver, or an empty one.
  executor::TaskRecord Claim(const std::string& container_id);
  void RemoveUnclaimed();

  // The agent is about to exit for good, and has ended all tasks.
  void OnShutDown() { stand_in_.Dismiss(); }

 private:
  executor::TaskRecords records_;
  StandInKeeper stand_in_;
  const CommandTask::Context context_;
  executor::TaskRecords::Map unclaimed_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_COMMAND_TASKS_COMMAND_TASKS_H_
