#include "core/agent/executors/master_channel.h"

#include <utility>

namespace quorate::agent {

void MasterChannel::OnConnected() {
  connected_ = true;
  for (const wire::AgentMessage& exit : std::exchange(pending_exits_, {})) {
    send_(exit);
  }
}

void MasterChannel::ReportExit(const std::string& framework_id,
                               const std::string& executor_id,
                               wire::ExecutorExited exited) {
  exited.mutable_framework_id()->set_value(framework_id);
  exited.mutable_executor_id()->set_value(executor_id);
  wire::AgentMessage message;
  *message.mutable_executor_exited() = std::move(exited);
  if (connected_) return send_(message);
  pending_exits_.push_back(std::move(message));
}

}  // namespace quorate::agent
