#include "sim/cluster/nodes/v0_scheduler_driver.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/framework/v0/messages.pb.h"

namespace quorate::sim {
namespace {

namespace internal = mesos::internal;
using SchedulerCall = mesos::v1::scheduler::Call;
using SchedulerEvent = mesos::v1::scheduler::Event;

constexpr char kCallName[] = "mesos.scheduler.Call";
constexpr io::Duration kFirstBackoff = std::chrono::seconds(2);
constexpr io::Duration kMaxBackoff = std::chrono::seconds(16);
constexpr io::Duration kProbeInterval = std::chrono::seconds(15);

// Returns the events that simulated frameworks act on.
std::optional<SchedulerEvent> EventOf(const v0::Message& message,
                                      const mesos::v1::FrameworkID& id) {
  SchedulerEvent event;
  // The checks are for what would crash libmesos, or hide an update's uuid.
  if (internal::ResourceOffersMessage m; V0Actor::Read(message, &m)) {
    CHECK_EQ(m.offers_size(), m.pids_size());
    event.set_type(SchedulerEvent::OFFERS);
    event.mutable_offers()->mutable_offers()->Swap(m.mutable_offers());
    return event;
  }
  if (internal::StatusUpdateMessage m; V0Actor::Read(message, &m)) {
    CHECK_EQ(m.update().framework_id().value(), id.value());
    CHECK_EQ(m.update().uuid(), m.update().status().uuid());
    CHECK_EQ(m.update().has_uuid(), m.has_pid());
    event.set_type(SchedulerEvent::UPDATE);
    *event.mutable_update()->mutable_status() = m.update().status();
    return event;
  }
  return std::nullopt;
}

}  // namespace

V0SchedulerDriver::V0SchedulerDriver(io::Environment& environment,
                                     scheduler::DriverOptions options,
                                     scheduler::Scheduler* scheduler,
                                     const std::string& ip)
    : environment_(environment),
      options_(std::move(options)),
      scheduler_(*scheduler),
      actor_(environment, "scheduler-" + environment.random().Uuid(), ip,
             std::bind_front(&V0SchedulerDriver::OnMessage, this),
             [this] {
               if (registered_) Disconnect();
             }),
      force_(options_.framework.has_id()) {}

void V0SchedulerDriver::Start() {
  detector_ = election::NewDetector(
      environment_, options_.master, "",
      std::bind_front(&V0SchedulerDriver::OnLeader, this));
}

void V0SchedulerDriver::OnLeader(
    const std::optional<mesos::v1::MasterInfo>& leader) {
  if (aborted_) return;
  master_.reset();
  if (leader) {
    const mesos::v1::Address& at = leader->address();
    master_ = {v0::kMasterId, {at.ip(), static_cast<uint16_t>(at.port())}};
    actor_.LinkTo(*master_);
  }
  Disconnect();
}

void V0SchedulerDriver::Disconnect() {
  if (std::exchange(registered_, false)) scheduler_.OnDisconnected();
  Register(kFirstBackoff);
}

void V0SchedulerDriver::Register(io::Duration backoff) {
  timer_.Cancel();
  if (!master_) return;
  SchedulerCall head;
  head.set_type(SchedulerCall::SUBSCRIBE);
  internal::SubscribeCall rest;
  *rest.mutable_subscribe()->mutable_framework_info() = options_.framework;
  rest.mutable_subscribe()->set_force(force_);
  actor_.Send(kCallName, head.SerializeAsString() + rest.SerializeAsString());
  timer_ = environment_.clock().RunAfter(
      environment_.random().Between(io::Duration::zero(), backoff),
      [this, backoff] { Register(std::min(2 * backoff, kMaxBackoff)); });
}

void V0SchedulerDriver::Probe() {
  timer_ = environment_.clock().RunAfter(kProbeInterval, [this] {
    if (!*master_connection_open_) return Disconnect();
    SchedulerCall call;
    call.set_type(SchedulerCall::REQUEST);
    call.mutable_request();
    if (Send(call).ok()) Probe();
  });
}

absl::Status V0SchedulerDriver::Send(SchedulerCall call) {
  if (!registered_) return absl::UnavailableError("not registered");
  *call.mutable_framework_id() = options_.framework.id();
  actor_.Send(kCallName, call.SerializeAsString());
  // As with the v1 driver, the next registration shows whether it took effect.
  if (call.type() == SchedulerCall::TEARDOWN) Disconnect();
  return absl::OkStatus();
}

void V0SchedulerDriver::Acknowledge(const mesos::v1::TaskStatus& status) {
  if (!status.has_uuid()) return;
  internal::StatusUpdateAcknowledgementMessage acknowledgement;
  *acknowledgement.mutable_slave_id() = status.agent_id();
  *acknowledgement.mutable_framework_id() = options_.framework.id();
  *acknowledgement.mutable_task_id() = status.task_id();
  acknowledgement.set_uuid(status.uuid());
  actor_.Send(acknowledgement);
}

void V0SchedulerDriver::OnMessage(const v0::Message& message) {
  if (aborted_) return;
  if (internal::FrameworkErrorMessage m; V0Actor::Read(message, &m)) {
    aborted_ = true;
    registered_ = false;
    timer_.Cancel();
    return scheduler_.OnError(m.message());
  }
  if (message.sender.upid != master_) return;
  master_connection_open_ = message.connection_open;
  if (registered_) {
    const auto event = EventOf(message, options_.framework.id());
    if (event) scheduler_.OnEvent(*event);
  } else if (internal::FrameworkRegisteredMessage first;
             V0Actor::Read(message, &first)) {
    OnRegistered(first.framework_id(), first.master_info());
  } else if (internal::FrameworkReregisteredMessage again;
             V0Actor::Read(message, &again)) {
    OnRegistered(again.framework_id(), again.master_info());
  }
}

void V0SchedulerDriver::OnRegistered(const mesos::v1::FrameworkID& id,
                                     const mesos::v1::MasterInfo& master) {
  *options_.framework.mutable_id() = id;
  registered_ = true;
  force_ = false;
  Probe();
  scheduler_.OnSubscribed(id, master);
}

}  // namespace quorate::sim
