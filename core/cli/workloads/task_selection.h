// Decides which tasks a name stands for, and which of them `mesos logs` and
// `mesos exec` use.

#ifndef QUORATE_CORE_CLI_WORKLOADS_TASK_SELECTION_H_
#define QUORATE_CORE_CLI_WORKLOADS_TASK_SELECTION_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "core/cli/tasks/task_lookup.h"
#include "core/protocol/api/master.pb.h"
#include "io/clock.h"

namespace quorate::cli {

// What a task's id says, if Marathon or Chronos made it.
struct TaskOrigin {
  std::string owner;      // "/shop/web" or "job:nightly"; otherwise empty.
  std::string instance;   // A short name: "1a2b3c4d".
  std::string container;  // Only for a pod.
};
TaskOrigin OriginOf(absl::string_view task_id);

struct TaskSummary {
  std::string id;
  std::string host;
  std::string agent_id;
  mesos::v1::TaskState state = mesos::v1::TASK_STAGING;
  std::string message;  // The message of the task's last update.
  // The time of the task's last update, in seconds since 1970.
  double time = 0;
  // Absent if the list is a framework's, or the agent is not registered.
  std::optional<FoundTask> location = {};

  bool has_ended() const;
  // "1a2b3c4d node7", or "1a2b3c4d/nginx node7" for a pod.
  std::string Label() const;
  // "task ID on node7 is TASK_FAILED: MESSAGE".
  std::string Sentence() const;
};

struct Selection {
  std::string owner;  // Empty if the name selects a single task.
  std::vector<TaskSummary> tasks;
};

// In order of precedence, `query.task` is a task's id, the name of an app, pod
// or job that has tasks, or a prefix as FindTask accepts it. NotFound with a
// suggestion, or InvalidArgument if it is ambiguous.
absl::StatusOr<Selection> SelectTasks(
    const mesos::v1::master::Response::GetState& state, const TaskQuery& query);

// All tasks of these apps, pods and jobs.
std::vector<TaskSummary> TasksOfOwners(
    const mesos::v1::master::Response::GetState& state,
    const std::vector<std::string>& full_names);

// `answer` is the checked one of an app's /tasks, a pod's ::status or a job's
// /runs. `summary` may have a `lastTaskFailure`.
std::vector<TaskSummary> TasksInAnswer(const json::Value& answer,
                                       const json::Value& summary);

// The tasks that have not ended, after the last failure if that is recent. If
// all have ended, the last one, or the failure that preceded it.
std::vector<TaskSummary> TasksToLog(const Selection& selection,
                                    io::WallTime now);

// A running task. FailedPrecondition if there is none, and InvalidArgument if
// the tasks are different containers of a pod.
absl::StatusOr<TaskSummary> TaskToEnter(const Selection& selection);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_TASK_SELECTION_H_
