#include "core/marathon/engine/context/private_messages.h"

#include <glog/logging.h>

namespace quorate::marathon {

mesos::v1::scheduler::Call PrivateMessage(const std::string& agent_id,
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

void MessageDispatcher::Add(Handlers& handlers, absl::string_view channel,
                            Handler handler) {
  CHECK(handlers.emplace(channel, std::move(handler)).second) << channel;
}

bool MessageDispatcher::Dispatch(const Message& message) const {
  const std::string& sender = message.agent_id().value();
  const Handlers& handlers = sender.empty() ? from_master_ : from_agents_;
  const auto handler = handlers.find(message.executor_id().value());
  if (handler == handlers.end()) return false;
  if (!handler->second(message)) {
    LOG(WARNING) << (sender.empty() ? "the master" : "agent ") << sender
                 << " has sent a malformed message on " << handler->first;
  }
  return true;
}

}  // namespace quorate::marathon
