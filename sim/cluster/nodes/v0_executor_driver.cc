#include "sim/cluster/nodes/v0_executor_driver.h"

#include <utility>

#include "core/framework/v0/messages.pb.h"

namespace quorate::sim {
namespace {

namespace internal = mesos::internal;
using ExecutorEvent = mesos::v1::executor::Event;

template <typename Proto>
Proto WithIds(const executor::ExecutorOptions& options) {
  Proto proto;
  proto.mutable_framework_id()->set_value(options.framework_id);
  proto.mutable_executor_id()->set_value(options.executor_id);
  return proto;
}

internal::StatusUpdate UpdateOf(const executor::ExecutorOptions& options,
                                const mesos::v1::TaskStatus& status) {
  auto update = WithIds<internal::StatusUpdate>(options);
  *update.mutable_status() = status;
  update.set_timestamp(status.timestamp());
  update.set_uuid(status.uuid());
  return update;
}

}  // namespace

V0ExecutorDriver::V0ExecutorDriver(io::Environment& environment,
                                   const executor::ExecutorOptions& options,
                                   executor::AgentClient::Listener* listener)
    : environment_(environment),
      options_(options),
      listener_(*listener),
      actor_(environment, "executor(1)", options.agent.ip,
             std::bind_front(&V0ExecutorDriver::OnMessage, this),
             [this] { OnLinkBroken(); }) {}

void V0ExecutorDriver::Start() {
  actor_.LinkTo(
      v0::ParseUpid(options_.environment.at("MESOS_SLAVE_PID")).value());
  actor_.Send(WithIds<internal::RegisterExecutorMessage>(options_));
}

void V0ExecutorDriver::AddTask(const mesos::v1::TaskInfo& task) {
  tasks_[task.task_id().value()] = task;
}

void V0ExecutorDriver::SendUpdate(mesos::v1::TaskStatus status) {
  status.set_uuid(environment_.random().UuidBytes());
  status.set_timestamp(io::ToUnixSeconds(environment_.clock().WallNow()));
  internal::StatusUpdateMessage message;
  *message.mutable_update() = UpdateOf(options_, status);
  updates_.push_back(std::move(status));
  actor_.Send(message);
}

void V0ExecutorDriver::OnMessage(const v0::Message& message) {
  if (message.Is<internal::ExecutorRegisteredMessage>() ||
      message.Is<internal::ExecutorReregisteredMessage>()) {
    return OnRegistered();
  }
  if (message.Is<internal::ReconnectExecutorMessage>()) {
    return Reregister(message.sender.upid);
  }
  ExecutorEvent event;
  if (message.Is<internal::ShutdownExecutorMessage>()) {
    event.set_type(ExecutorEvent::SHUTDOWN);
  } else if (internal::KillTaskMessage kill; V0Actor::Read(message, &kill)) {
    event.set_type(ExecutorEvent::KILL);
    *event.mutable_kill()->mutable_task_id() = kill.task_id();
  } else if (!registered_) {
    return;
  } else if (internal::RunTaskMessage run; V0Actor::Read(message, &run)) {
    event.set_type(ExecutorEvent::LAUNCH);
    *event.mutable_launch()->mutable_task() = run.task();
  } else if (internal::StatusUpdateAcknowledgementMessage acknowledged;
             V0Actor::Read(message, &acknowledged)) {
    event.set_type(ExecutorEvent::ACKNOWLEDGED);
    tasks_.erase(acknowledged.task_id().value());
    std::erase_if(updates_, [&acknowledged](const auto& status) {
      return status.uuid() == acknowledged.uuid();
    });
  }
  listener_.OnEvent(event);
}

void V0ExecutorDriver::OnRegistered() {
  registered_ = was_registered_ = true;
  give_up_.Cancel();
  // The protocol has no container id, but the sandbox is named after it.
  ExecutorEvent event;
  event.set_type(ExecutorEvent::SUBSCRIBED);
  event.mutable_subscribed()->mutable_container_id()->set_value(
      options_.sandbox.substr(options_.sandbox.rfind('/') + 1));
  listener_.OnEvent(event);
}

void V0ExecutorDriver::Reregister(const v0::Upid& agent) {
  auto message = WithIds<internal::ReregisterExecutorMessage>(options_);
  for (const auto& [id, task] : tasks_) *message.add_tasks() = task;
  for (const mesos::v1::TaskStatus& status : updates_) {
    *message.add_updates() = UpdateOf(options_, status);
  }
  actor_.LinkTo(agent);
  actor_.Send(message);
}

void V0ExecutorDriver::OnLinkBroken() {
  const auto abandon = [this] {
    listener_.OnAbandoned(absl::UnavailableError("the agent is gone"));
  };
  if (!options_.checkpoint || !was_registered_) return abandon();
  if (!std::exchange(registered_, false)) return;
  give_up_ = environment_.clock().RunAfter(options_.recovery_timeout, abandon);
}

}  // namespace quorate::sim
