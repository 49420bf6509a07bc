// Pure translations between the messages of a v0 executor driver and the calls
// and events of the v1 executor API.

#ifndef QUORATE_CORE_FRAMEWORK_V0_EXECUTOR_TRANSLATION_H_
#define QUORATE_CORE_FRAMEWORK_V0_EXECUTOR_TRANSLATION_H_

#include <memory>

#include "absl/status/statusor.h"
#include "core/framework/v0/message.h"
#include "core/protocol/api/executor.pb.h"

namespace quorate::v0 {

struct ExecutorRequest {
  mesos::v1::executor::Call call;
  // For SUBSCRIBE: the driver answers ReconnectExecutor.
  bool reregisters = false;
};

// Returns InvalidArgument for a message that is unknown or malformed. The v1
// API validates the call.
absl::StatusOr<ExecutorRequest> ToExecutorRequest(const Message& message);

// Returns the answer to a registration or, with `again`, to a reregistration.
std::unique_ptr<google::protobuf::MessageLite> ToRegisteredMessage(
    const mesos::v1::executor::Event::Subscribed& subscribed,
    const mesos::v1::AgentID& agent_id, bool again);

// Returns the message for any other event, or null if drivers have none.
std::unique_ptr<google::protobuf::MessageLite> ToExecutorMessage(
    mesos::v1::executor::Event event,
    const mesos::v1::executor::Event::Subscribed& subscribed,
    const mesos::v1::AgentID& agent_id);

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_EXECUTOR_TRANSLATION_H_
