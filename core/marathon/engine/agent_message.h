// A message for an agent itself, under a reserved executor id.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENT_MESSAGE_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENT_MESSAGE_H_

#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/api/scheduler.pb.h"

namespace quorate::marathon {

inline mesos::v1::scheduler::Call MessageToAgent(const std::string& agent_id,
                                                 absl::string_view channel,
                                                 std::string data) {
  mesos::v1::scheduler::Call call;
  call.set_type(mesos::v1::scheduler::Call::MESSAGE);
  auto& message = *call.mutable_message();
  message.mutable_agent_id()->set_value(agent_id);
  message.mutable_executor_id()->set_value(std::string(channel));
  message.set_data(std::move(data));
  return call;
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENT_MESSAGE_H_
