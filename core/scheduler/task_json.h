// Reads a TaskInfo or TaskGroupInfo that a person wrote as JSON.

#ifndef QUORATE_CORE_SCHEDULER_TASK_JSON_H_
#define QUORATE_CORE_SCHEDULER_TASK_JSON_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace google::protobuf {
class Message;
}

namespace quorate::scheduler {

// As api::JsonToMessage, but an unknown field or enum name is an error, since
// the task would silently run without it, and a task may omit `agent_id`.
absl::Status ParseTaskJson(absl::string_view text,
                           google::protobuf::Message* message);

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_TASK_JSON_H_
