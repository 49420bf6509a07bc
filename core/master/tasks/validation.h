// Validates the messages of frameworks, agents and operators. All functions are
// pure, and their error messages are meant for the sender.

#ifndef QUORATE_CORE_MASTER_TASKS_VALIDATION_H_
#define QUORATE_CORE_MASTER_TASKS_VALIDATION_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/master/state/cluster.h"

namespace mesos::v1::master {
class Call;
}
namespace mesos::v1::scheduler {
class Call;
}

namespace quorate::master {

// All errors are InvalidArgument.

// Ids of tasks, executors, frameworks and the like must be safe to use in
// paths.
absl::Status ValidateId(absl::string_view what, absl::string_view id);

// Checks that a call has the fields that its type requires. An error such as
// "Expecting 'type' to be present" becomes the body of a 400 response, after
// "Failed to validate scheduler::Call: ".
absl::Status ValidateCall(const mesos::v1::scheduler::Call& call);
absl::Status ValidateCall(const mesos::v1::master::Call& call);

// Validates the FrameworkInfo of a SUBSCRIBE or UPDATE_FRAMEWORK call. An error
// becomes the text of an ERROR event.
absl::Status ValidateFrameworkInfo(
    const mesos::v1::FrameworkInfo& info,
    const std::vector<std::string>& suppressed_roles, bool root_submissions);

// Returns the framework's failover timeout, capped at a hundred years, or 0 if
// the value cannot be represented as a duration.
io::Duration FailoverTimeout(const mesos::v1::FrameworkInfo& info);

// Validates the AgentInfo of a registering agent and returns its resources.
absl::StatusOr<Resources> ValidateAgentInfo(const mesos::v1::AgentInfo& info);

// The resources that a launch takes from `remaining`, the rest of the accepted
// offers. `task` has its allocation marks.
struct TaskDemand {
  Resources task;
  // The resources of the task's executor, unless that is already running.
  Resources executor;
  bool is_new_executor = false;
};
absl::StatusOr<TaskDemand> ValidateTask(const mesos::v1::TaskInfo& task,
                                        const Framework& framework,
                                        const Agent& agent,
                                        const Resources& remaining,
                                        bool root_submissions);

// Call this before `executor` is copied into each task of the group.
absl::Status ValidateGroupSize(const mesos::v1::TaskGroupInfo& group,
                               const mesos::v1::ExecutorInfo& executor);

// ValidateTask for each task of a group; all must name `executor`. The first
// demand includes the executor. One invalid task makes the whole group invalid.
absl::StatusOr<std::vector<TaskDemand>> ValidateTaskGroup(
    const mesos::v1::TaskGroupInfo& group,
    const mesos::v1::ExecutorInfo& executor, const Framework& framework,
    const Agent& agent, Resources remaining, bool root_submissions);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_VALIDATION_H_
