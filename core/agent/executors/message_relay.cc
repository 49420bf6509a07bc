#include "core/agent/executors/message_relay.h"

#include "core/agent/command_tasks/command_task.h"
#include "core/agent/executors/executor_events.h"

namespace quorate::agent {

using mesos::v1::executor::Event;

MessageRelay::MessageRelay(const Workload& workload, MasterChannel& master,
                           metrics::Metrics& metrics)
    : workload_(workload),
      master_(master),
      valid_messages_(metrics.AddCounter("slave/valid_framework_messages")),
      invalid_messages_(
          metrics.AddCounter("slave/invalid_framework_messages")) {}

void MessageRelay::ToExecutor(const wire::FrameworkMessage& message) {
  Executor* executor = workload_.FindExecutor(message.framework_id().value(),
                                              message.executor_id().value());
  if (executor != nullptr && executor->command_task != nullptr &&
      executor->command_task->OnMessage(message.data()))
    return ++valid_messages_;
  if (executor == nullptr || executor->stream == nullptr)
    return ++invalid_messages_;
  ++valid_messages_;
  Event event;
  event.set_type(Event::MESSAGE);
  event.mutable_message()->set_data(message.data());
  SendEvent(*executor, event);
}

void MessageRelay::ToScheduler(const Executor& executor,
                               const std::string& data) {
  wire::AgentMessage message;
  wire::FrameworkMessage& forwarded = *message.mutable_executor_message();
  forwarded.mutable_framework_id()->set_value(executor.run->framework_id);
  forwarded.mutable_executor_id()->set_value(executor.id());
  forwarded.set_data(data);
  ++(master_.connected() ? valid_messages_ : invalid_messages_);
  master_.Send(message);
}

}  // namespace quorate::agent
