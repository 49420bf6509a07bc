// What the id and the state of a task mean.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_TASKS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_TASKS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::client {

// True if a task in `state` holds resources on an agent that the master hears
// from. That includes TASK_KILLING.
bool IsLive(absl::string_view state);

// Also true if the task may still run on an agent that is out of reach, and for
// a state of a later release. An empty state stands for no task.
bool MayBeLive(absl::string_view state);

// The parts of a task's id, which they point into.
struct TaskId {
  enum class Form {
    kOther,
    kChronos,   // ct:DUE:ATTEMPT:JOB:ARGUMENTS
    kMarathon,  // APP.instance-UUID.CONTAINER.INCARNATION
    // APP.instance-UUID[.CONTAINER]: an instance, or an older Marathon's task.
    kInstance,
    // APP.UUID, APP_UUID or APP.marathon-UUID, with or without a suffix. Older
    // Marathons make these, but so may any other framework.
    kLegacy,
  };

  Form form = Form::kOther;
  absl::string_view name = {};       // "shop_web", or the name of a job.
  absl::string_view instance = {};   // The UUID, or "DUE:ATTEMPT".
  absl::string_view container = {};  // Only for a pod in the form kMarathon.

  bool is_run() const { return form == Form::kChronos; }
  bool is_service() const {
    return form == Form::kMarathon || form == Form::kInstance;
  }
  bool may_be_service() const { return is_service() || form == Form::kLegacy; }
  std::string AppId() const;       // "/shop/web"
  std::string InstanceId() const;  // "shop_web.instance-UUID"
};

TaskId ParseTaskId(absl::string_view id);

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_TASKS_H_
