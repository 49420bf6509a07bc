// Decides whether the agent runs a task that the master has sent, and chooses
// or creates its executor. An admitted task goes to the TaskDispatcher.
//
// A rejected task gets a terminal status update. There is none if its ids are
// invalid, its framework is shutting down, or the task is already running.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_TASK_ADMISSION_H_
#define QUORATE_CORE_AGENT_EXECUTORS_TASK_ADMISSION_H_

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/agent/executors/executor_launcher.h"
#include "core/agent/executors/executor_terminator.h"
#include "core/agent/executors/master_channel.h"
#include "core/agent/executors/task_dispatcher.h"
#include "core/agent/executors/task_groups.h"
#include "core/agent/executors/task_reporter.h"
#include "core/agent/state/listing.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

class TaskAdmission {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    const AgentOptions& options;
    Workload& workload;
    MasterChannel& master;
    TaskReporter& reporter;
    ExecutorTerminator& terminator;
    ExecutorLauncher& launcher;
    TaskDispatcher& dispatcher;
    // Returns the reason to drop a task, if there is one. May be null.
    std::function<std::optional<Executor::Cause>(const Framework&,
                                                 const mesos::v1::TaskInfo&)>
        screen;
  };

  explicit TaskAdmission(Context context) : context_(std::move(context)) {}

  // A task of a group waits for the group's last task. Then all of them are
  // admitted, or none.
  void RunTask(wire::RunTask message);

  // Call this when the link to the master breaks.
  void DropPartialGroup() { groups_.Reset(); }

  // Reserves room for the task in the agent's registration message. Returns
  // false if the task does not fit.
  bool ReserveListing(const mesos::v1::FrameworkInfo& framework,
                      const mesos::v1::TaskInfo& task) {
    return listing_.Admit(context_.workload, framework, task);
  }

 private:
  void RunGroup(std::vector<wire::RunTask> group);
  // Queues the task, or rejects it and returns false. If `rejection` is set,
  // the task is rejected in any case.
  bool Admit(wire::RunTask message,
             const std::optional<TaskOutcome>& rejection);
  // Returns the executor for the task, or rejects the task and returns null.
  Executor* ExecutorFor(Framework& framework, const wire::RunTask& message,
                        const std::optional<TaskOutcome>& rejection);
  // Rejects the task if the agent cannot provide what it asks for.
  bool CanLaunch(const Framework& framework, const wire::RunTask& message,
                 const mesos::v1::ExecutorInfo& executor, bool is_new);
  void Reject(const Framework& framework, const wire::RunTask& message,
              const TaskOutcome& outcome);

  const Context context_;
  Listing listing_;
  GroupAssembler groups_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_TASK_ADMISSION_H_
