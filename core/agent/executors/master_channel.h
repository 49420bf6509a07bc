// Sends messages about executors and tasks to the leading master, and holds
// back the exits of executors while no master is connected.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_MASTER_CHANNEL_H_
#define QUORATE_CORE_AGENT_EXECUTORS_MASTER_CHANNEL_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

class MasterChannel {
 public:
  // `send` drops its message while the agent is not registered.
  explicit MasterChannel(std::function<void(const wire::AgentMessage&)> send)
      : send_(std::move(send)) {}

  bool connected() const { return connected_; }

  // Sends the exits that were held back, in order.
  void OnConnected();
  void OnDisconnected() { connected_ = false; }

  // The message is lost if no master is connected.
  void Send(const wire::AgentMessage& message) { send_(message); }

  // Sends the exit of an executor now, or when a master is connected.
  void ReportExit(const std::string& framework_id,
                  const std::string& executor_id, wire::ExecutorExited exited);

  // Call this when a registration message is built. That message does not list
  // the executors that have exited, so their exits need not be sent.
  void DropPendingExits() { pending_exits_.clear(); }

 private:
  const std::function<void(const wire::AgentMessage&)> send_;
  bool connected_ = false;
  // The last registration message may have listed these executors, so the
  // master that accepts it would consider them running.
  std::vector<wire::AgentMessage> pending_exits_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_MASTER_CHANNEL_H_
