#include "core/framework/v0/scheduler_translation.h"

#include <map>
#include <utility>

#include "core/framework/v0/messages.pb.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

namespace internal = mesos::internal;
using SchedulerCall = mesos::v1::scheduler::Call;
using SchedulerEvent = mesos::v1::scheduler::Event;

// libmesos sends most of its requests as v0 calls.
constexpr char kCallName[] = "mesos.scheduler.Call";

SchedulerRequest Request(SchedulerCall::Type type,
                         const mesos::v1::FrameworkID& framework_id) {
  SchedulerRequest request;
  request.call.set_type(type);
  *request.call.mutable_framework_id() = framework_id;
  return request;
}

SchedulerRequest SubscribeRequest(mesos::v1::FrameworkInfo info, bool force) {
  SchedulerRequest request = Request(SchedulerCall::SUBSCRIBE, info.id());
  if (info.id().value().empty()) {
    info.clear_id();
    request.call.clear_framework_id();
  }
  *request.call.mutable_subscribe()->mutable_framework_info() = std::move(info);
  request.force = force;
  return request;
}

SchedulerRequest FromScheduler(internal::SubscribeCall::Subscribe& from) {
  SchedulerRequest request =
      SubscribeRequest(std::move(*from.mutable_framework_info()), from.force());
  SchedulerCall::Subscribe& to = *request.call.mutable_subscribe();
  *to.mutable_suppressed_roles() = from.suppressed_roles();
  if (from.has_offer_constraints()) {
    *to.mutable_offer_constraints() = from.offer_constraints();
  }
  return request;
}

SchedulerRequest FromScheduler(internal::RegisterFrameworkMessage& from) {
  SchedulerRequest request = SubscribeRequest(from.framework(), false);
  if (request.call.has_framework_id()) {
    request.error = "Registering with 'id' already set";
  }
  return request;
}

SchedulerRequest FromScheduler(internal::ReregisterFrameworkMessage& from) {
  SchedulerRequest request =
      SubscribeRequest(from.framework(), from.failover());
  if (!request.call.has_framework_id()) {
    request.error = "Re-registering without an 'id'";
  }
  return request;
}

SchedulerRequest FromScheduler(internal::UnregisterFrameworkMessage& from) {
  return Request(SchedulerCall::TEARDOWN, from.framework_id());
}

SchedulerRequest FromScheduler(internal::DeactivateFrameworkMessage& from) {
  SchedulerRequest request =
      Request(SchedulerCall::SUPPRESS, from.framework_id());
  request.deactivate = true;
  return request;
}

SchedulerRequest FromScheduler(internal::LaunchTasksMessage& from) {
  if (from.tasks().empty()) {
    SchedulerRequest request =
        Request(SchedulerCall::DECLINE, from.framework_id());
    SchedulerCall::Decline& decline = *request.call.mutable_decline();
    *decline.mutable_offer_ids() = from.offer_ids();
    *decline.mutable_filters() = from.filters();
    return request;
  }
  SchedulerRequest request =
      Request(SchedulerCall::ACCEPT, from.framework_id());
  SchedulerCall::Accept& accept = *request.call.mutable_accept();
  *accept.mutable_offer_ids() = from.offer_ids();
  *accept.mutable_filters() = from.filters();
  mesos::v1::Offer::Operation& operation = *accept.add_operations();
  operation.set_type(mesos::v1::Offer::Operation::LAUNCH);
  operation.mutable_launch()->mutable_task_infos()->Swap(from.mutable_tasks());
  return request;
}

SchedulerRequest FromScheduler(internal::ReviveOffersMessage& from) {
  SchedulerRequest request =
      Request(SchedulerCall::REVIVE, from.framework_id());
  *request.call.mutable_revive()->mutable_roles() = from.roles();
  return request;
}

SchedulerRequest FromScheduler(internal::KillTaskMessage& from) {
  SchedulerRequest request = Request(SchedulerCall::KILL, from.framework_id());
  SchedulerCall::Kill& kill = *request.call.mutable_kill();
  *kill.mutable_task_id() = from.task_id();
  if (from.has_kill_policy()) *kill.mutable_kill_policy() = from.kill_policy();
  return request;
}

SchedulerRequest FromScheduler(
    internal::StatusUpdateAcknowledgementMessage& from) {
  SchedulerRequest request =
      Request(SchedulerCall::ACKNOWLEDGE, from.framework_id());
  SchedulerCall::Acknowledge& acknowledge = *request.call.mutable_acknowledge();
  *acknowledge.mutable_agent_id() = from.slave_id();
  *acknowledge.mutable_task_id() = from.task_id();
  acknowledge.set_uuid(from.uuid());
  return request;
}

SchedulerRequest FromScheduler(internal::ReconcileTasksMessage& from) {
  SchedulerRequest request =
      Request(SchedulerCall::RECONCILE, from.framework_id());
  SchedulerCall::Reconcile& reconcile = *request.call.mutable_reconcile();
  for (const mesos::v1::TaskStatus& status : from.statuses()) {
    SchedulerCall::Reconcile::Task& task = *reconcile.add_tasks();
    *task.mutable_task_id() = status.task_id();
    if (status.has_agent_id()) *task.mutable_agent_id() = status.agent_id();
  }
  return request;
}

SchedulerRequest FromScheduler(internal::ResourceRequestMessage& from) {
  SchedulerRequest request =
      Request(SchedulerCall::REQUEST, from.framework_id());
  *request.call.mutable_request()->mutable_requests() = from.requests();
  return request;
}

SchedulerRequest FromScheduler(internal::FrameworkToExecutorMessage& from) {
  SchedulerRequest request =
      Request(SchedulerCall::MESSAGE, from.framework_id());
  SchedulerCall::Message& message = *request.call.mutable_message();
  *message.mutable_agent_id() = from.slave_id();
  *message.mutable_executor_id() = from.executor_id();
  message.set_data(std::move(*from.mutable_data()));
  return request;
}

absl::StatusOr<SchedulerRequest> FromCall(const Message& message) {
  internal::SubscribeCall subscribe;
  RETURN_IF_ERROR(message.ParseBody(&subscribe));
  if (subscribe.has_subscribe()) {
    return FromScheduler(*subscribe.mutable_subscribe());
  }
  SchedulerRequest request;
  RETURN_IF_ERROR(message.ParseBody(&request.call));
  const SchedulerCall::Type type = request.call.type();
  if (type == SchedulerCall::SUBSCRIBE) {
    return absl::InvalidArgumentError("it lacks the field 'subscribe'");
  }
  if (type == SchedulerCall::ACKNOWLEDGE_OPERATION_STATUS ||
      type == SchedulerCall::RECONCILE_OPERATIONS) {
    return absl::InvalidArgumentError("operation feedback needs the v1 API");
  }
  for (const auto& operation : request.call.accept().operations()) {
    if (!operation.has_id()) continue;
    request.error =
        "An operation has an 'id', but v0 drivers cannot receive operation "
        "feedback; leave the id out, or use the v1 API";
  }
  return request;
}

using SchedulerReader = absl::StatusOr<SchedulerRequest> (*)(const Message&);

template <typename Proto>
std::pair<std::string, SchedulerReader> SchedulerReaderOf() {
  return {Proto::default_instance().GetTypeName(),
          [](const Message& message) -> absl::StatusOr<SchedulerRequest> {
            Proto proto;
            RETURN_IF_ERROR(message.ParseBody(&proto));
            return FromScheduler(proto);
          }};
}

auto OffersMessage(SchedulerEvent::Offers& offers, const std::string& pid) {
  auto message = std::make_unique<internal::ResourceOffersMessage>();
  message->mutable_offers()->Swap(offers.mutable_offers());
  for (int i = 0; i < message->offers_size(); ++i) message->add_pids(pid);
  return message;
}

auto UpdateMessage(mesos::v1::TaskStatus& status,
                   const mesos::v1::FrameworkID& framework_id,
                   const Upid& master) {
  auto message = std::make_unique<internal::StatusUpdateMessage>();
  internal::StatusUpdate& update = *message->mutable_update();
  *update.mutable_framework_id() = framework_id;
  if (status.has_executor_id()) {
    *update.mutable_executor_id() = status.executor_id();
  }
  if (status.has_agent_id()) *update.mutable_slave_id() = status.agent_id();
  update.set_timestamp(status.timestamp());
  // libmesos acknowledges correctly only if both are set, or neither.
  if (status.has_uuid()) {
    update.set_uuid(status.uuid());
    message->set_pid(master.ToString());
  }
  *update.mutable_status() = std::move(status);
  return message;
}

std::unique_ptr<google::protobuf::MessageLite> FailureMessage(
    const SchedulerEvent::Failure& failure,
    const mesos::v1::FrameworkID& framework_id) {
  if (!failure.has_executor_id()) {
    auto lost = std::make_unique<internal::LostSlaveMessage>();
    *lost->mutable_slave_id() = failure.agent_id();
    return lost;
  }
  auto exited = std::make_unique<internal::ExitedExecutorMessage>();
  *exited->mutable_slave_id() = failure.agent_id();
  *exited->mutable_framework_id() = framework_id;
  *exited->mutable_executor_id() = failure.executor_id();
  exited->set_status(failure.has_status() ? failure.status() : -1);
  return exited;
}

}  // namespace

absl::StatusOr<SchedulerRequest> ToSchedulerRequest(const Message& message) {
  static const auto& readers = *new std::map<std::string, SchedulerReader>{
      {kCallName, FromCall},
      SchedulerReaderOf<internal::RegisterFrameworkMessage>(),
      SchedulerReaderOf<internal::ReregisterFrameworkMessage>(),
      SchedulerReaderOf<internal::UnregisterFrameworkMessage>(),
      SchedulerReaderOf<internal::DeactivateFrameworkMessage>(),
      SchedulerReaderOf<internal::LaunchTasksMessage>(),
      SchedulerReaderOf<internal::ReviveOffersMessage>(),
      SchedulerReaderOf<internal::KillTaskMessage>(),
      SchedulerReaderOf<internal::StatusUpdateAcknowledgementMessage>(),
      SchedulerReaderOf<internal::ReconcileTasksMessage>(),
      SchedulerReaderOf<internal::ResourceRequestMessage>(),
      SchedulerReaderOf<internal::FrameworkToExecutorMessage>(),
  };
  const auto reader = readers.find(message.name);
  if (reader != readers.end()) return reader->second(message);
  return absl::InvalidArgumentError(
      "a master serves only the messages of scheduler drivers");
}

std::unique_ptr<google::protobuf::MessageLite> ToSchedulerMessage(
    SchedulerEvent event, const mesos::v1::FrameworkID& framework_id,
    const Upid& master, const std::string& pid_of_offers) {
  switch (event.type()) {
    case SchedulerEvent::OFFERS:
      return OffersMessage(*event.mutable_offers(), pid_of_offers);
    case SchedulerEvent::RESCIND: {
      auto rescind = std::make_unique<internal::RescindResourceOfferMessage>();
      *rescind->mutable_offer_id() = event.rescind().offer_id();
      return rescind;
    }
    case SchedulerEvent::UPDATE:
      return UpdateMessage(*event.mutable_update()->mutable_status(),
                           framework_id, master);
    case SchedulerEvent::MESSAGE: {
      auto message = std::make_unique<internal::ExecutorToFrameworkMessage>();
      *message->mutable_slave_id() = event.message().agent_id();
      *message->mutable_framework_id() = framework_id;
      *message->mutable_executor_id() = event.message().executor_id();
      message->set_data(event.message().data());
      return message;
    }
    case SchedulerEvent::FAILURE:
      return FailureMessage(event.failure(), framework_id);
    default:
      return nullptr;
  }
}

}  // namespace quorate::v0
