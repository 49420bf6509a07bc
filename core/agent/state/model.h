// The frameworks, executors and tasks on this agent. This is only data: the
// classes in core/agent/executors change it, and the views read it.

#ifndef QUORATE_CORE_AGENT_STATE_MODEL_H_
#define QUORATE_CORE_AGENT_STATE_MODEL_H_

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/agent/checkpoint/checkpoint.h"
#include "core/base/http/server.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/wire/agent.pb.h"
#include "core/resources/resources.h"
#include "io/clock.h"

namespace quorate::agent {

// These limit the history that is kept for operators.
inline constexpr size_t kMaxCompletedFrameworks = 50;
inline constexpr size_t kMaxCompletedExecutors = 150;  // per framework
inline constexpr size_t kMaxCompletedTasks = 200;      // per executor
inline constexpr size_t kMaxStatuses = 100;            // per task

// Returns the state of a task that never started: TASK_DROPPED, or TASK_LOST
// for a framework that is not PARTITION_AWARE.
mesos::v1::TaskState DroppedState(const mesos::v1::FrameworkInfo& framework);

class CommandTask;

struct Task {
  enum class Phase {
    kQueued,      // Not sent to the executor yet.
    kLaunched,    // Sent, and not terminal.
    kTerminated,  // Terminal; the framework has not acknowledged it yet.
  };

  mesos::v1::TaskInfo info;
  wire::Launch launch;
  Phase phase = Phase::kQueued;
  // True once the task is checkpointed, or if it needs no checkpoint.
  bool durable = false;
  mesos::v1::TaskState state = mesos::v1::TASK_STAGING;
  // The newest status of each state that the task went through, at most
  // kMaxStatuses in all.
  std::vector<std::shared_ptr<const mesos::v1::TaskStatus>> statuses;
  // The newest update that was forwarded.
  std::optional<mesos::v1::TaskState> forwarded_state;
  std::string forwarded_uuid;
  // True if the executor's last subscription did not list the task. The task is
  // dropped unless a status for it arrives soon.
  bool missing = false;
  // A kill that has not been sent, because the executor has no stream.
  std::optional<mesos::v1::KillPolicy> kill;
  // When a built-in executor was first told to kill the task, and the timer
  // that destroys the executor if the task outlasts its grace period.
  std::optional<io::Instant> kill_started;
  io::Timer kill_deadline;
  bool kill_overdue = false;
  // The executor's persistent volumes are attached to its sandbox. Only a
  // custom executor has this set.
  bool has_volumes_attached = false;

  const std::string& id() const { return info.task_id().value(); }
  void Add(std::shared_ptr<const mesos::v1::TaskStatus> status);
};

struct Executor {
  enum class State {
    kRegistering,  // Being launched, or has not subscribed yet.
    kRunning,      // Has subscribed.
    kTerminating,  // Was sent SHUTDOWN, or is being killed.
    kTerminated,   // Ended; updates of its tasks may still wait.
  };

  // The reason why the agent ended the executor. The terminal updates of its
  // tasks carry it.
  struct Cause {
    mesos::v1::TaskStatus::Reason reason;
    std::string message;
    std::optional<mesos::v1::TaskResourceLimitation> limitation;
    // TASK_GONE or TASK_DROPPED if the tasks are not at fault. A framework that
    // is not PARTITION_AWARE always gets TASK_FAILED.
    mesos::v1::TaskState state = mesos::v1::TASK_FAILED;
  };

  std::shared_ptr<const Run> run;  // Never null.
  mesos::v1::ExecutorInfo info;
  // True for the executor that the agent makes for a task with a command.
  bool generated = false;
  // True for a generated executor that has no process: its container runs the
  // task, and `command_task` takes the place of `stream`.
  bool in_agent = false;
  bool checkpointed = false;  // True if its framework checkpoints.
  bool recorded = false;      // True once its run has a log.
  State state = State::kRegistering;
  bool launched = false;  // True once its container may exist.
  std::optional<Cause> cause;
  std::string user;
  std::string sandbox;
  int64_t pid = 0;

  std::map<std::string, Task> tasks;
  // The ids of the queued tasks, in order of arrival.
  std::list<std::string> queue;
  std::list<Task> completed;  // Oldest first.

  std::unique_ptr<http::Stream> stream;
  std::shared_ptr<CommandTask> command_task;  // From launch to completion.
  api::MediaType media = api::MediaType::kJson;
  // True while the volumes for the first task of `queue` are being attached.
  bool attaching_volumes = false;
  // Kills the executor if it does not subscribe, or exit, in time.
  io::Timer deadline;
  io::Timer heartbeat;
  // Drops the tasks that its last subscription did not list.
  io::Timer comparison;
  // What the master has sent with its tasks, until the secrets step takes it.
  std::vector<wire::StoredSecret> secrets;
  // True if an earlier agent process admitted the framework.
  bool recovered = false;

  const std::string& id() const { return run->executor_id; }
  bool HasLiveTasks() const;
  // True if the task is among the current or the remembered completed ones.
  bool HasHad(const std::string& task_id) const;
  // Returns the resources of the executor and of its live tasks.
  Resources Used() const;
};

struct Framework {
  mesos::v1::FrameworkInfo info;
  // True while the framework is being shut down. It gets no more updates.
  bool terminating = false;
  std::map<std::string, std::unique_ptr<Executor>> executors;
  std::deque<std::unique_ptr<Executor>> completed;

  const std::string& id() const { return info.id().value(); }
};

// All frameworks on this agent, including the recently completed ones.
class Workload {
 public:
  struct Place {
    Framework* framework = nullptr;
    Executor* executor = nullptr;
    Task* task = nullptr;
  };

  const std::map<std::string, std::unique_ptr<Framework>>& frameworks() const {
    return frameworks_;
  }
  const std::deque<std::unique_ptr<Framework>>& completed() const {
    return completed_;
  }

  // These return null if there is no match.
  Framework* FindFramework(const std::string& id) const;
  Executor* FindExecutor(const std::string& framework_id,
                         const std::string& executor_id) const;
  Executor* FindRun(const Run& run) const;
  Place FindTask(const std::string& framework_id,
                 const std::string& task_id) const;

  // Adds the framework or updates its info. A completed framework with the same
  // id becomes active again.
  Framework& AddFramework(mesos::v1::FrameworkInfo info);
  // These move an entry to its bounded list of completed ones. The last two
  // return the entry that this has evicted from the list, or null.
  void CompleteTask(Executor& executor, const std::string& task_id);
  std::unique_ptr<Executor> CompleteExecutor(Framework& framework,
                                             const std::string& executor_id);
  std::unique_ptr<Framework> CompleteFramework(const std::string& id);

  // Returns the resources of all executors and live tasks, without allocation
  // info.
  Resources Used() const;

  // Returns the container ids of all executors, including the completed ones.
  std::set<std::string> Containers() const;

 private:
  std::map<std::string, std::unique_ptr<Framework>> frameworks_;
  std::deque<std::unique_ptr<Framework>> completed_;  // Oldest first.
};

// The cause of a launch that is refused for lack of space.
Executor::Cause FullDiskCause(absl::string_view shortage);

absl::string_view StateName(Executor::State state);

// Returns the task as the operator API shows it.
mesos::v1::Task ToApi(const Executor& executor, const Task& task);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_STATE_MODEL_H_
