// The operations whose status is not acknowledged. Resends their statuses.

#ifndef QUORATE_CORE_AGENT_OPERATIONS_OPERATION_STATUSES_H_
#define QUORATE_CORE_AGENT_OPERATIONS_OPERATION_STATUSES_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <string>

#include "core/base/backoff.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/clock.h"

namespace quorate::agent {

class OperationStatuses {
 public:
  // Beyond this, the oldest is dropped.
  static constexpr size_t kMaxOperations = 4096;

  using Send = std::function<void(const wire::AgentMessage&)>;

  OperationStatuses(io::Clock& clock, Send send)
      : clock_(clock), send_(std::move(send)) {}

  // `operation` is terminal and durable.
  void Add(mesos::v1::Operation operation);
  // Both return whether they have removed an operation.
  bool Acknowledge(const std::string& operation_uuid);
  bool RemoveFramework(const std::string& framework_id);

  // Sends all statuses now. Nothing is sent before the first call.
  void Resume();
  void Pause();
  void Repeat(const std::string& framework_id);

  // Oldest first.
  const std::deque<mesos::v1::Operation>& operations() const {
    return operations_;
  }

 private:
  void SendStatus(const mesos::v1::Operation& operation);
  void ScheduleResend(Backoff backoff);

  io::Clock& clock_;
  const Send send_;
  std::deque<mesos::v1::Operation> operations_;
  bool paused_ = true;
  io::Timer resend_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OPERATIONS_OPERATION_STATUSES_H_
