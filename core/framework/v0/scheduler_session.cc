#include "core/framework/v0/scheduler_session.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/framework/v0/messages.pb.h"

namespace quorate::v0 {
namespace {

namespace internal = mesos::internal;

constexpr char kDisconnectedError[] = "Framework disconnected";
constexpr char kFailedOverError[] = "Framework failed over";
constexpr char kRemovedError[] = "Framework has been removed";

// A driver repeats its registration at least once a minute, without
// authenticating again.
constexpr io::Duration kIdleLifetime = std::chrono::minutes(2);
// A driver does not notice a broken link. It learns of it by its next call, so
// the session must outlast a long partition.
constexpr io::Duration kOrphanLifetime = std::chrono::hours(24);

template <typename Registered>
Registered MakeRegistered(const mesos::v1::FrameworkID& id,
                          const mesos::v1::MasterInfo& master) {
  Registered message;
  *message.mutable_framework_id() = id;
  *message.mutable_master_info() = master;
  return message;
}

}  // namespace

SchedulerSession::SchedulerSession(Messenger& messenger,
                                   const MasterHooks& master, Sender sender,
                                   std::function<void()> on_expired)
    : messenger_(messenger),
      master_(master),
      sender_(std::move(sender)),
      on_expired_(std::move(on_expired)) {
  ExpireAfter(kIdleLifetime);
}

absl::Status SchedulerSession::SetPrincipal(const std::string& principal) {
  if (is_active() && principal_ != principal) {
    return absl::PermissionDeniedError(
        "a scheduler with another principal is subscribed under that UPID");
  }
  principal_ = principal;
  connection_open_ = nullptr;
  if (!is_active()) ExpireAfter(kIdleLifetime);
  return absl::OkStatus();
}

void SchedulerSession::Receive(const Message& message,
                               SchedulerRequest request) {
  // The session is active only while our own link to the driver is unbroken.
  // The old connection may look open, if a firewall has reset only one end.
  if (messenger_.allows_reconnect() && is_active()) connection_open_ = nullptr;
  if (IsImpostor(message)) {
    return messenger_.Drop(
        message, "the scheduler with that UPID uses another connection");
  }
  // Nothing shows that a new connection is the driver's, and a driver
  // authenticates again only when it starts or finds a new leader.
  if (master_.security.config().frameworks && connection_open_ != nullptr &&
      connection_open_ != message.connection_open) {
    return End(absl::StrCat(
        kDisconnectedError,
        ": its authenticated connection has closed; start "
        "the driver again, and consider the masters' --v0_allow_reconnect"));
  }
  if (principal_) connection_open_ = message.connection_open;
  if (request.call.type() == Call::SUBSCRIBE) {
    OnSubscribe(message, std::move(request));
  } else {
    OnCall(message, request);
  }
}

// Any process on the driver's host can claim its UPID, but cannot write to its
// connection. A driver opens a second one only after it has lost the first.
bool SchedulerSession::IsImpostor(const Message& message) {
  return connection_open_ != nullptr && *connection_open_ &&
         connection_open_ != message.connection_open;
}

// -----------------------------------------------------------------------------
// From the driver

void SchedulerSession::OnSubscribe(const Message& message,
                                   SchedulerRequest request) {
  // A driver repeats its registration until the answer arrives.
  if (state_ == State::kSubscribing) return;
  const std::string id = request.call.framework_id().value();
  if (state_ == State::kSubscribed && id.empty()) return SendRegistered();
  if (state_ == State::kSubscribed && id != framework_id_.value()) {
    return messenger_.Drop(message, "its UPID belongs to another framework");
  }
  // Subscribing again would take back the offers that the driver is using.
  if (state_ == State::kSubscribed &&
      registers_on_.lock() == message.connection_open) {
    return SendRegistered();
  }
  if (const std::string error = Objection(request); !error.empty()) {
    return End(error);
  }
  reregisters_ = !request.force && !id.empty() && id == framework_id_.value();
  state_ = State::kSubscribing;
  registers_on_ = message.connection_open;
  tears_down_ = false;
  error_.clear();
  expiry_.Cancel();
  // The old link may lead to an earlier process that had the same UPID.
  subscription_.reset();
  messenger_.Close(std::move(link_));
  Link::Callbacks callbacks = {
      .on_broken = std::bind_front(&SchedulerSession::OnLinkBroken, this)};
  // Each attempt of an unreachable driver would otherwise add a framework.
  if (id.empty()) {
    callbacks.on_open = [this, call = request.call] { Subscribe(call); };
  }
  link_ =
      messenger_.Open(messenger_.self(), sender_.upid, std::move(callbacks));
  RescindOffers();
  if (!id.empty()) Subscribe(request.call);
}

std::string SchedulerSession::Objection(const SchedulerRequest& request) const {
  if (!request.error.empty()) return request.error;
  auth::Security& security = master_.security;
  if (principal_ ? !security.settings().credentials().Has(*principal_)
                 : security.config().frameworks) {
    return absl::StrCat("Framework at ", sender_.upid.ToString(),
                        " is not authenticated; give its driver a credential");
  }
  const bool replaces =
      state_ != State::kSubscribed &&
      master_.is_subscribed(request.call.framework_id().value());
  return replaces && !request.force ? kFailedOverError : "";
}

void SchedulerSession::Subscribe(const Call& call) {
  if (!master_.leads()) return End("");
  subscription_ = std::make_unique<Subscription>(
      messenger_.environment().clock(), *link_,
      Subscription::Callbacks{
          .on_event = std::bind_front(&SchedulerSession::OnEvent, this),
          .on_end =
              std::bind_front(&SchedulerSession::OnSubscriptionEnded, this)});
  Submit(call, subscription_->TakeResponder());
}

void SchedulerSession::OnCall(const Message& message,
                              const SchedulerRequest& request) {
  const Call& call = request.call;
  if (call.framework_id().value() != framework_id_.value() ||
      state_ != State::kSubscribed) {
    if (is_orphaned()) SendError(error_.empty() ? kDisconnectedError : error_);
    return messenger_.Drop(message, "it is not registered as that framework");
  }
  registers_on_.reset();
  if (!request.error.empty()) return End(request.error);
  for (const auto& id : call.type() == Call::ACCEPT
                            ? call.accept().offer_ids()
                            : call.decline().offer_ids()) {
    offers_.erase(id.value());
  }
  tears_down_ |= call.type() == Call::TEARDOWN;
  Submit(call);
  if (!request.deactivate) return;
  master_.deactivate(framework_id_.value());
  DeclineOffers();
}

void SchedulerSession::Submit(const Call& call) {
  Submit(call, OnRefusal([this, alive = std::weak_ptr(alive_),
                          type = call.type()](const absl::Status& reason) {
           if (!alive.expired()) OnRefused(type, reason);
         }));
}

void SchedulerSession::OnRefused(Call::Type type, const absl::Status& reason) {
  // The scheduler would otherwise go on with roles that it does not have.
  if (type == Call::UPDATE_FRAMEWORK && state_ == State::kSubscribed) {
    return End(std::string(reason.message()));
  }
  if (type == Call::TEARDOWN) tears_down_ = false;
  messenger_.Warn(absl::StrCat("dropping ", Call::Type_Name(type), " of ",
                               sender_.ToString(), ": ", reason.message()));
}

void SchedulerSession::Submit(const Call& call, http::Responder responder) {
  http::Request request = MakeApiRequest("/api/v1/scheduler", sender_, call);
  request.principal = principal_;
  if (call.type() != Call::SUBSCRIBE) {
    request.headers.Set("Mesos-Stream-Id", subscription_->stream_id());
  }
  master_.api(std::move(request), std::move(responder));
}

void SchedulerSession::DeclineOffers() {
  if (offers_.empty()) return;
  Call call;
  call.set_type(Call::DECLINE);
  *call.mutable_framework_id() = framework_id_;
  for (const std::string& id : offers_) {
    call.mutable_decline()->add_offer_ids()->set_value(id);
  }
  RescindOffers();
  Submit(call);
}

// -----------------------------------------------------------------------------
// To the driver

void SchedulerSession::RescindOffers() {
  for (const std::string& id : std::exchange(offers_, {})) {
    internal::RescindResourceOfferMessage rescind;
    rescind.mutable_offer_id()->set_value(id);
    link_->Send(rescind);
  }
}

// A driver sends framework messages to the pid of an offer, and an agent could
// not verify their sender. It keeps that pid beyond a failover, so a driver
// that follows the leader gets an empty one, for which it uses the current
// leader. Only libmesos ("scheduler-UUID") and mesos-go ("scheduler(1)") are
// known to do that, and libmesos then warns at each launch.
std::string SchedulerSession::PidOfOffers() const {
  const std::string& id = sender_.upid.id;
  const bool follows = id.starts_with("scheduler(") ||
                       (id.starts_with("scheduler-") && master_.has_zookeeper);
  return follows ? "" : messenger_.self().ToString();
}

void SchedulerSession::OnEvent(absl::string_view bytes) {
  using Event = mesos::v1::scheduler::Event;
  Event event;
  CHECK(event.ParsePartialFromArray(bytes.data(),
                                    static_cast<int>(bytes.size())));
  if (event.type() == Event::SUBSCRIBED) {
    state_ = State::kSubscribed;
    framework_id_ = event.subscribed().framework_id();
    master_info_ = event.subscribed().master_info();
    LOG(INFO) << "framework " << framework_id_.value() << " uses the v0 driver "
              << "at " << sender_.upid.address.ToString();
    return SendRegistered();
  }
  if (event.type() == Event::ERROR) error_ = event.error().message();
  if (event.type() == Event::RESCIND) {
    offers_.erase(event.rescind().offer_id().value());
  }
  for (const mesos::v1::Offer& offer : event.offers().offers()) {
    offers_.insert(offer.id().value());
  }
  const auto message = ToSchedulerMessage(std::move(event), framework_id_,
                                          messenger_.self(), PidOfOffers());
  if (message != nullptr) link_->Send(*message);
}

void SchedulerSession::SendRegistered() {
  if (reregisters_) {
    link_->Send(MakeRegistered<internal::FrameworkReregisteredMessage>(
        framework_id_, master_info_));
  } else {
    link_->Send(MakeRegistered<internal::FrameworkRegisteredMessage>(
        framework_id_, master_info_));
  }
}

void SchedulerSession::OnSubscriptionEnded(const absl::Status& status) {
  if (!error_.empty()) return End(std::exchange(error_, ""));
  if (absl::IsInvalidArgument(status)) {
    return End(std::string(status.message()));
  }
  // Without an error, a driver that is not registered yet tries again.
  if (state_ == State::kSubscribing || tears_down_) return End("");
  End(status.ok() ? kRemovedError : kDisconnectedError);
}

void SchedulerSession::OnLinkBroken(const absl::Status& reason) {
  messenger_.Warn(absl::StrCat("cannot reach the scheduler ",
                               sender_.ToString(), ": ", reason.message()));
  End(state_ == State::kSubscribed && !tears_down_ ? kDisconnectedError : "");
}

void SchedulerSession::End(const std::string& error) {
  subscription_.reset();
  offers_.clear();
  if (!error.empty()) {
    messenger_.Warn(absl::StrCat("aborting the scheduler ", sender_.ToString(),
                                 ": ", error));
    SendError(error);
  }
  messenger_.Close(std::move(link_));
  // The next process with this UPID must not inherit the principal.
  if (state_ == State::kSubscribed || !error.empty()) {
    principal_.reset();
    connection_open_ = nullptr;
  }
  state_ = State::kIdle;
  error_ = error;
  ExpireAfter(is_orphaned() && !principal_ ? kOrphanLifetime : kIdleLifetime);
}

void SchedulerSession::SendError(const std::string& error) {
  internal::FrameworkErrorMessage message;
  message.set_message(error);
  if (link_ != nullptr && !link_->broken()) return link_->Send(message);
  messenger_.SendOnce(sender_.upid, message);
}

void SchedulerSession::ExpireAfter(io::Duration delay) {
  expiry_ = messenger_.environment().clock().RunAfter(delay, on_expired_);
}

}  // namespace quorate::v0
