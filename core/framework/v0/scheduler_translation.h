// Pure translations between the messages of a v0 scheduler driver and the calls
// and events of the v1 scheduler API.

#ifndef QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_TRANSLATION_H_
#define QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_TRANSLATION_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/framework/v0/message.h"
#include "core/framework/v0/upid.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::v0 {

// A v1 call, and what v0 can say beyond it.
struct SchedulerRequest {
  mesos::v1::scheduler::Call call;
  // For SUBSCRIBE: the scheduler may replace one that is subscribed.
  bool force = false;
  // For SUPPRESS: the driver has aborted, so its offers are taken back too.
  bool deactivate = false;
  // If not empty, the driver gets this error, and the call is not made.
  std::string error;
};

// Returns InvalidArgument for a message that is unknown or malformed. The v1
// API validates the call.
absl::StatusOr<SchedulerRequest> ToSchedulerRequest(const Message& message);

// Returns the message for an event of a subscribed framework, or null if
// drivers have none. SUBSCRIBED and ERROR depend on the session, and are not
// translated here.
std::unique_ptr<google::protobuf::MessageLite> ToSchedulerMessage(
    mesos::v1::scheduler::Event event,
    const mesos::v1::FrameworkID& framework_id, const Upid& master,
    const std::string& pid_of_offers = "");

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_TRANSLATION_H_
