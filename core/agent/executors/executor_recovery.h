// Rebuilds the workload from the checkpoints after a restart of the agent, and
// ends the executors that did not survive it.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_RECOVERY_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_RECOVERY_H_

#include <string>
#include <vector>

#include "core/agent/checkpoint/checkpoint.h"
#include "core/agent/command_tasks/command_tasks.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/executor_launcher.h"
#include "core/agent/executors/executor_terminator.h"
#include "core/agent/executors/launch_marks.h"
#include "core/agent/executors/sandbox_files.h"
#include "core/agent/executors/updates.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "io/environment.h"

namespace quorate::agent {

class ExecutorRecovery {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    const AgentOptions& options;
    const Paths& paths;
    Containerizer& containerizer;
    Workload& workload;
    SandboxFiles& files;
    Updates& updates;
    ExecutorTerminator& terminator;
    ExecutorLauncher& launcher;
    const std::string& agent_id;
    const io::Endpoint& self;
    CommandTasks* command_tasks = nullptr;  // Never null.
    LaunchMarks* marks = nullptr;           // Never null.
  };

  explicit ExecutorRecovery(Context context) : context_(context) {}

  // Restores `frameworks`. An executor whose container is in `running` may
  // subscribe again. The others, or all if `rebooted`, are ended. Containers
  // that belong to no restored executor are destroyed.
  void Restore(std::vector<RecoveredFramework> frameworks,
               const std::vector<io::ContainerInfo>& running, bool rebooted);

  // True if an executor has not subscribed since Restore.
  bool AwaitsExecutors() const;

  // Kills the executors that have not subscribed since Restore.
  void GiveUpMissing();

 private:
  void RestoreExecutor(Framework& framework, RecoveredExecutor recovered);
  // Repeats the launch of a command that has not started.
  // Returns false if the executor has no such task.
  bool Relaunch(const Framework& framework, Executor& executor);
  void RestoreTask(Executor& executor, RecoveredTask recovered);

  const Context context_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_RECOVERY_H_
