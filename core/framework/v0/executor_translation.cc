#include "core/framework/v0/executor_translation.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

#include "core/base/mutation.h"
#include "core/framework/v0/messages.pb.h"
#include "core/protocol/api/task_state.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

namespace internal = mesos::internal;
using ExecutorCall = mesos::v1::executor::Call;
using ExecutorEvent = mesos::v1::executor::Event;

template <typename Proto>
ExecutorRequest RequestOf(ExecutorCall::Type type, const Proto& from) {
  ExecutorRequest request;
  request.call.set_type(type);
  *request.call.mutable_framework_id() = from.framework_id();
  request.call.mutable_executor_id()->set_value(from.executor_id().value());
  return request;
}

// In v1 the executor fills in these fields itself.
mesos::v1::TaskStatus TakeStatus(internal::StatusUpdate& update) {
  mesos::v1::TaskStatus status = std::move(*update.mutable_status());
  status.set_uuid(update.uuid());
  status.set_source(mesos::v1::TaskStatus::SOURCE_EXECUTOR);
  status.clear_executor_id();
  if (!status.has_timestamp()) status.set_timestamp(update.timestamp());
  return status;
}

// mesos-go lists its updates in random order, with times in whole seconds.
auto OrderOf(const internal::StatusUpdate& update) {
  const mesos::v1::TaskState state = update.status().state();
  return std::tuple(api::IsTerminal(state), state != mesos::v1::TASK_STARTING,
                    std::isnan(update.timestamp()) ? 0 : update.timestamp(),
                    state == mesos::v1::TASK_KILLING);
}

ExecutorRequest FromExecutor(internal::RegisterExecutorMessage& from) {
  ExecutorRequest request = RequestOf(ExecutorCall::SUBSCRIBE, from);
  request.call.mutable_subscribe();
  return request;
}

ExecutorRequest FromExecutor(internal::ReregisterExecutorMessage& from) {
  ExecutorRequest request = RequestOf(ExecutorCall::SUBSCRIBE, from);
  request.reregisters = true;
  ExecutorCall::Subscribe& subscribe = *request.call.mutable_subscribe();
  subscribe.mutable_unacknowledged_tasks()->Swap(from.mutable_tasks());
  auto& updates = *from.mutable_updates();
  std::stable_sort(
      updates.pointer_begin(), updates.pointer_end(),
      [](const auto* a, const auto* b) { return OrderOf(*a) < OrderOf(*b); });
  for (internal::StatusUpdate& update : updates) {
    if (Mutated(NamedBug("v0.reregistration_drops_updates"))) break;
    *subscribe.add_unacknowledged_updates()->mutable_status() =
        TakeStatus(update);
  }
  return request;
}

ExecutorRequest FromExecutor(internal::StatusUpdateMessage& from) {
  ExecutorRequest request = RequestOf(ExecutorCall::UPDATE, from.update());
  *request.call.mutable_update()->mutable_status() =
      TakeStatus(*from.mutable_update());
  return request;
}

ExecutorRequest FromExecutor(internal::ExecutorToFrameworkMessage& from) {
  ExecutorRequest request = RequestOf(ExecutorCall::MESSAGE, from);
  request.call.mutable_message()->set_data(std::move(*from.mutable_data()));
  return request;
}

template <typename Proto>
absl::StatusOr<ExecutorRequest> ReadFromExecutor(const Message& message) {
  Proto proto;
  RETURN_IF_ERROR(message.ParseBody(&proto));
  return FromExecutor(proto);
}

// Old drivers drop a message in which a variable has no value, as one that
// refers to a secret does.
template <typename TaskOrExecutor>
void FillVariables(TaskOrExecutor& info) {
  if (!info.command().has_environment()) return;
  for (auto& variable :
       *info.mutable_command()->mutable_environment()->mutable_variables()) {
    if (!variable.has_value()) variable.set_value("");
  }
}

auto RunTaskMessage(mesos::v1::TaskInfo task,
                    const mesos::v1::FrameworkInfo& framework) {
  FillVariables(task);
  if (task.has_executor()) FillVariables(*task.mutable_executor());
  auto run = std::make_unique<internal::RunTaskMessage>();
  *run->mutable_framework_id() = framework.id();
  *run->mutable_framework() = framework;
  run->set_pid("@0.0.0.0:0");
  *run->mutable_task() = std::move(task);
  return run;
}

}  // namespace

absl::StatusOr<ExecutorRequest> ToExecutorRequest(const Message& message) {
  if (message.Is<internal::StatusUpdateMessage>()) {
    return ReadFromExecutor<internal::StatusUpdateMessage>(message);
  }
  if (message.Is<internal::ExecutorToFrameworkMessage>()) {
    return ReadFromExecutor<internal::ExecutorToFrameworkMessage>(message);
  }
  if (message.Is<internal::RegisterExecutorMessage>()) {
    return ReadFromExecutor<internal::RegisterExecutorMessage>(message);
  }
  if (message.Is<internal::ReregisterExecutorMessage>()) {
    return ReadFromExecutor<internal::ReregisterExecutorMessage>(message);
  }
  return absl::InvalidArgumentError(
      "an agent serves only the messages of executor drivers");
}

std::unique_ptr<google::protobuf::MessageLite> ToRegisteredMessage(
    const ExecutorEvent::Subscribed& subscribed,
    const mesos::v1::AgentID& agent_id, bool again) {
  // An agent that is still recovering has no id in its AgentInfo.
  mesos::v1::AgentInfo agent = subscribed.agent_info();
  *agent.mutable_id() = agent_id;
  if (again) {
    auto message = std::make_unique<internal::ExecutorReregisteredMessage>();
    *message->mutable_slave_id() = agent_id;
    *message->mutable_slave_info() = std::move(agent);
    return message;
  }
  auto message = std::make_unique<internal::ExecutorRegisteredMessage>();
  *message->mutable_executor_info() = subscribed.executor_info();
  FillVariables(*message->mutable_executor_info());
  *message->mutable_framework_id() = subscribed.framework_info().id();
  *message->mutable_framework_info() = subscribed.framework_info();
  *message->mutable_slave_id() = agent_id;
  *message->mutable_slave_info() = std::move(agent);
  return message;
}

std::unique_ptr<google::protobuf::MessageLite> ToExecutorMessage(
    ExecutorEvent event, const ExecutorEvent::Subscribed& subscribed,
    const mesos::v1::AgentID& agent_id) {
  const mesos::v1::FrameworkInfo& framework = subscribed.framework_info();
  switch (event.type()) {
    case ExecutorEvent::LAUNCH:
      return RunTaskMessage(std::move(*event.mutable_launch()->mutable_task()),
                            framework);
    case ExecutorEvent::KILL: {
      auto kill = std::make_unique<internal::KillTaskMessage>();
      *kill->mutable_framework_id() = framework.id();
      *kill->mutable_task_id() = event.kill().task_id();
      if (event.kill().has_kill_policy()) {
        *kill->mutable_kill_policy() = event.kill().kill_policy();
      }
      return kill;
    }
    case ExecutorEvent::ACKNOWLEDGED: {
      auto acknowledgement =
          std::make_unique<internal::StatusUpdateAcknowledgementMessage>();
      *acknowledgement->mutable_slave_id() = agent_id;
      *acknowledgement->mutable_framework_id() = framework.id();
      *acknowledgement->mutable_task_id() = event.acknowledged().task_id();
      acknowledgement->set_uuid(event.acknowledged().uuid());
      return acknowledgement;
    }
    case ExecutorEvent::MESSAGE: {
      auto message = std::make_unique<internal::FrameworkToExecutorMessage>();
      *message->mutable_slave_id() = agent_id;
      *message->mutable_framework_id() = framework.id();
      *message->mutable_executor_id() =
          subscribed.executor_info().executor_id();
      message->set_data(event.message().data());
      return message;
    }
    case ExecutorEvent::SHUTDOWN:
      return std::make_unique<internal::ShutdownExecutorMessage>();
    default:
      return nullptr;
  }
}

}  // namespace quorate::v0
