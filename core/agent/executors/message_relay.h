// Relays framework messages between schedulers and executors, and counts them.
// Delivery is best effort: a message without a connected recipient is dropped.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_MESSAGE_RELAY_H_
#define QUORATE_CORE_AGENT_EXECUTORS_MESSAGE_RELAY_H_

#include <string>

#include "core/agent/executors/master_channel.h"
#include "core/agent/state/model.h"
#include "core/base/metrics/metrics.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

class MessageRelay {
 public:
  // All arguments outlive the relay.
  MessageRelay(const Workload& workload, MasterChannel& master,
               metrics::Metrics& metrics);

  void ToExecutor(const wire::FrameworkMessage& message);
  void ToScheduler(const Executor& executor, const std::string& data);

  // Counts a message that failed validation.
  void CountInvalid() { ++invalid_messages_; }

 private:
  const Workload& workload_;
  MasterChannel& master_;
  metrics::Counter& valid_messages_;
  metrics::Counter& invalid_messages_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_MESSAGE_RELAY_H_
