#include "core/agent/lifecycle/commands.h"

#include <utility>

namespace quorate::agent {

using wire::AgentMessage;

bool Commands::Add(AgentMessage message) {
  // These refer to what the agent has already reported.
  const bool is_acknowledgement = message.has_status_update_acknowledgement() ||
                                  message.has_acknowledge_operation_status();
  if (is_acknowledgement || (waiting_.empty() && !context_.operations.busy())) {
    Run(std::move(message));
    return true;
  }
  if (waiting_.size() == kMaxWaiting) return false;
  waiting_.push_back(std::move(message));
  return true;
}

void Commands::Continue() {
  while (!waiting_.empty() && !context_.operations.busy()) {
    AgentMessage message = std::move(waiting_.front());
    waiting_.pop_front();
    Run(std::move(message));
  }
}

void Commands::Run(AgentMessage message) {
  Executors& executors = context_.executors;
  Operations& operations = context_.operations;
  switch (message.kind_case()) {
    case AgentMessage::kRunTask:
      if (refuses_new_work_) return;
      context_.drain.FinishIfDone();
      return executors.RunTask(std::move(*message.mutable_run_task()));
    case AgentMessage::kKillTask:
      context_.drain.LimitGrace(message.mutable_kill_task());
      return executors.KillTask(message.kill_task());
    case AgentMessage::kStatusUpdateAcknowledgement:
      return executors.Acknowledge(message.status_update_acknowledgement());
    case AgentMessage::kShutdownFramework: {
      const std::string& id =
          message.shutdown_framework().framework_id().value();
      operations.RemoveFramework(id);
      return executors.ShutDownFramework(id);
    }
    case AgentMessage::kShutdownExecutor:
      return executors.ShutDownExecutor(
          message.shutdown_executor().framework_id().value(),
          message.shutdown_executor().executor_id().value());
    case AgentMessage::kReconcileTasks:
      return executors.Reconcile(message.reconcile_tasks());
    case AgentMessage::kFrameworkMessage:
      return executors.SendMessage(message.framework_message());
    case AgentMessage::kFrameworkReturned: {
      const std::string& id =
          message.framework_returned().framework_id().value();
      operations.OnFrameworkReturned(id);
      return executors.OnFrameworkReturned(id);
    }
    case AgentMessage::kShutdownAgent:
      if (message.shutdown_agent().marked_gone()) context_.on_marked_gone();
      return context_.shut_down(message.shutdown_agent().message());
    case AgentMessage::kApplyOperation:
      if (!refuses_new_work_) operations.Apply(message.apply_operation());
      return;
    case AgentMessage::kAcknowledgeOperationStatus:
      return operations.Acknowledge(
          message.acknowledge_operation_status().operation_uuid());
    case AgentMessage::kDrainAgent:
      return context_.drain.Start(message.drain_agent().config());
    default:
      return;
  }
}

}  // namespace quorate::agent
