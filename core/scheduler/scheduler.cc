#include "core/scheduler/scheduler.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/backoff.h"
#include "core/base/http/client.h"
#include "core/base/http/timeout.h"
#include "core/base/http/url.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/api/subscription.h"
#include "core/protocol/wire/leader_term.h"
#include "core/protocol/wire/subscribe_attempt.h"
#include "core/protocol/witness/changes.h"
#include "core/scheduler/witness_link.h"

namespace quorate::scheduler {
namespace {

using mesos::v1::FrameworkID;
using mesos::v1::MasterInfo;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr absl::string_view kPath = "/api/v1/scheduler";
constexpr int kMaxRedirects = 5;
constexpr size_t kMaxUnanswered = 10000;
// These limit the silence before a stream's first event, and afterwards.
constexpr io::Duration kFirstEventTimeout = seconds(30);
constexpr int kMissedHeartbeats = 5;
constexpr double kMinHeartbeatSeconds = 1;
constexpr double kMaxHeartbeatSeconds = 600;

std::optional<io::Endpoint> EndpointOf(const MasterInfo& info) {
  if (info.address().ip().empty()) return std::nullopt;
  return io::Endpoint{info.address().ip(),
                      static_cast<uint16_t>(info.address().port())};
}

// "//10.0.0.1:5050/api/v1/scheduler", with or without a scheme.
std::optional<io::Endpoint> EndpointOfLocation(absl::string_view location) {
  const std::optional<http::Url> url = http::ParseUrl(location);
  if (!url || !http::IsIpv4Address(url->host)) return std::nullopt;
  return io::Endpoint{url->host, url->EffectivePort(5050)};
}

// An ERROR event has only a text. These two are the same in Mesos.
Failure FailureOf(const Event::Error& error) {
  if (error.message() == "Framework failed over") return Failure::kReplaced;
  if (error.message() == "Framework has been removed") return Failure::kRemoved;
  return Failure::kRefused;
}

// The master performs every other call before it reads the next one, so those
// keep their order without waiting for each other's responses. If they waited,
// a busy framework would send one call in two turns of its event loop.
bool WaitsForRegistry(Call::Type type) {
  return type == Call::UPDATE_FRAMEWORK || type == Call::TEARDOWN;
}

absl::Status OutcomeOfCall(const http::Response& answer) {
  if (answer.status == 200 || answer.status == 202) return absl::OkStatus();
  if (answer.status == 403) return absl::PermissionDeniedError(answer.body);
  if (answer.status == 409) return absl::FailedPreconditionError(answer.body);
  return answer.status >= 400 && answer.status < 500
             ? absl::InvalidArgumentError(answer.body)
             : absl::UnavailableError(answer.body);
}

}  // namespace

class Driver::Core {
 public:
  Core(io::Environment& environment, DriverOptions options,
       Scheduler* scheduler)
      : environment_(environment),
        options_(std::move(options)),
        scheduler_(scheduler),
        random_(environment.random().Split("scheduler")),
        // All drivers of a process get the same number.
        process_(environment.random().Split("scheduler process")->Next()) {}
  ~Core() {
    if (detector_ != nullptr && options_.witnesses != nullptr)
      options_.witnesses->publish = nullptr;
  }

  void Start();
  // `call` has the framework's id.
  absl::Status Send(const Call& call, OnAnswer on_answer);
  std::optional<Failure> failure() const { return failure_; }
  bool subscribed() const { return subscribed_; }
  bool full() const { return subscribed_ && unanswered_ == kMaxUnanswered; }
  uint64_t subscriptions() const { return subscriptions_; }
  const FrameworkID& framework_id() const { return options_.framework.id(); }
  std::optional<io::Endpoint> endpoint() const {
    return subscribed_ ? target_ : std::nullopt;
  }
  const std::string& stream_id() const { return stream_id_; }
  std::string authorization() const {
    return options_.authorization ? options_.authorization() : "";
  }

 private:
  void OnLeader(const std::optional<MasterInfo>& leader);
  void Subscribe();
  void OnOpen(const http::Response& head);
  void OnEvent(const Event& event);
  void OnSubscribed(const Event& event);
  void OnRecord(absl::string_view record);
  bool TakesWitnessReport(const Event::Message& message);
  void PublishChange();
  void OnRefused(const http::Response& answer);
  void OnCallAnswered(Call::Type type, absl::StatusOr<http::Response> answer,
                      const OnAnswer& on_answer);
  bool FollowRedirect(const http::Response& answer);
  // Leaves the stream, if there is one.
  void Disconnect();
  void Lose(const absl::Status& reason);
  void Renew(const std::string& reason);
  void RetryLater();
  void Fail(Failure failure, const std::string& message);
  void ArmLiveness(io::Duration limit);

  io::Environment& environment_;
  DriverOptions options_;
  Scheduler* const scheduler_;
  const std::unique_ptr<io::Random> random_;
  const uint64_t process_;  // See wire::SubscribeAttempt.
  std::string first_attempt_;

  std::unique_ptr<election::Detector> detector_;
  std::optional<MasterInfo> leader_;
  // Where to subscribe: the leader's address, or the target of its redirect.
  std::optional<io::Endpoint> target_;
  int redirects_ = 0;

  std::unique_ptr<Subscription> stream_;
  // Shared with OnRecord, while the scheduler may destroy the driver.
  const std::shared_ptr<api::ReusedMessage<Event>> event_ =
      std::make_shared<api::ReusedMessage<Event>>();
  // The previous stream, kept open until a new subscription replaces it.
  std::unique_ptr<Subscription> former_;
  std::string stream_id_;
  wire::LeaderTerm newest_;  // The newest term that sent a stream.
  std::unique_ptr<http::ClientConnection> calls_;
  // True if the target is not the master that performs the calls. A follower
  // with --proxy_to_leader forwards each on a connection of its own, so
  // pipelined calls would overtake each other.
  bool is_proxied_ = false;
  size_t unanswered_ = 0;
  bool owes_change_ = false;  // The driver was too full to publish it.
  bool subscribed_ = false;
  uint64_t subscriptions_ = 0;
  std::optional<Failure> failure_;
  io::Duration liveness_limit_ = kFirstEventTimeout;
  http::Timeout liveness_;
  Backoff backoff_{milliseconds(100), seconds(5)};
  io::Timer retry_;
};

void Driver::Core::Start() {
  auto on_leader = [this](const std::optional<MasterInfo>& leader) {
    OnLeader(leader);
  };
  // A framework does not know the cluster id in advance.
  detector_ = election::NewDetector(environment_, options_.master,
                                    /*cluster_id=*/"", on_leader);
  if (options_.witnesses != nullptr)
    options_.witnesses->publish = [this] { PublishChange(); };
}

void Driver::Core::OnLeader(const std::optional<MasterInfo>& leader) {
  if (failure_) return;
  if (!leader.has_value()) {
    // Not a reason to leave a stream that works: a master that is deposed ends
    // it by itself.
    leader_.reset();
    if (!subscribed_) Disconnect();
    return;
  }
  leader_ = leader;
  const std::optional<io::Endpoint> endpoint = EndpointOf(*leader);
  if (subscribed_ && endpoint == target_) return;
  LOG(INFO) << "master " << (endpoint ? endpoint->ToString() : "?") << " leads";
  target_ = endpoint;
  backoff_.Reset();
  redirects_ = 0;
  const bool was_subscribed = subscribed_;
  Disconnect();
  former_.reset();
  if (was_subscribed) scheduler_->OnDisconnected();
  Subscribe();
}

void Driver::Core::Subscribe() {
  if (failure_ || !target_.has_value() || !leader_.has_value()) return;
  Disconnect();
  Call call;
  call.set_type(Call::SUBSCRIBE);
  *call.mutable_subscribe()->mutable_framework_info() = options_.framework;
  if (options_.framework.has_id()) {
    *call.mutable_framework_id() = options_.framework.id();
  }
  http::Request request =
      ApiRequest(kPath, options_.media,
                 api::SerializeBody(options_.media, call), authorization());
  const wire::SubscribeAttempt attempt{
      process_, environment_.clock().Now().time_since_epoch().count()};
  request.headers.Set(wire::kAttemptHeader, attempt.ToString());
  if (first_attempt_.empty()) {
    first_attempt_ = attempt.ToString();
  } else if (framework_id().value().empty()) {
    request.headers.Set(wire::kFirstAttemptHeader, first_attempt_);
  }
  stream_ = std::make_unique<Subscription>(
      environment_, *target_, std::move(request),
      Subscription::Callbacks{
          .on_open = [this](const http::Response& head) { OnOpen(head); },
          .on_record = [this](absl::string_view record) { OnRecord(record); },
          .on_refused =
              [this](const http::Response& answer) { OnRefused(answer); },
          .on_closed = [this](const absl::Status& reason) { Lose(reason); }});
}

// Rejects the stream of a deposed master that still believes that it leads.
void Driver::Core::OnOpen(const http::Response& head) {
  const std::optional<wire::LeaderTerm> term = wire::ParseTerm(
      head.headers.Get(std::string(wire::kTermHeader)).value_or(""));
  if (term) {
    if (wire::IsOlder(*term, newest_)) {
      return Lose(absl::FailedPreconditionError(
          wire::DescribeStaleTerm(*term, newest_)));
    }
    newest_ = *term;
  }
  stream_id_ = head.headers.Get("Mesos-Stream-Id").value_or("");
  ArmLiveness(kFirstEventTimeout);
}

void Driver::Core::OnRecord(absl::string_view record) {
  const std::shared_ptr<api::ReusedMessage<Event>> reused = event_;
  Event& event = reused->Next(record.size());
  const absl::Status parsed = api::ParseBody(options_.media, record, &event);
  if (!parsed.ok()) return Lose(parsed);
  ArmLiveness(liveness_limit_);
  OnEvent(event);
}

void Driver::Core::OnEvent(const Event& event) {
  switch (event.type()) {
    case Event::SUBSCRIBED:
      return OnSubscribed(event);
    case Event::HEARTBEAT:
      return;
    case Event::ERROR:
      return Fail(FailureOf(event.error()), event.error().message());
    default:
      if (subscribed_ && !TakesWitnessReport(event.message()))
        scheduler_->OnEvent(event);
  }
}

bool Driver::Core::TakesWitnessReport(const Event::Message& message) {
  if (message.executor_id().value() != witness::kChannel ||
      !message.agent_id().value().empty())
    return false;
  if (options_.witnesses == nullptr ||
      options_.witnesses->check(message.data()))
    return true;
  // The scheduler learns of no task, and can send no call, until its term ends.
  failure_ = Failure::kRefused;
  Disconnect();
  scheduler_->OnDisconnected();
  return true;
}

void Driver::Core::PublishChange() {
  if (!subscribed_ || options_.witnesses == nullptr ||
      options_.witnesses->latest.empty())
    return;
  owes_change_ = full();
  if (owes_change_) return;
  Call call;
  call.set_type(Call::MESSAGE);
  *call.mutable_framework_id() = framework_id();
  call.mutable_message()->mutable_agent_id()->set_value("");
  call.mutable_message()->mutable_executor_id()->set_value(witness::kChannel);
  call.mutable_message()->set_data(options_.witnesses->latest);
  // If the call is lost with its connection, the next subscription repeats it.
  const absl::Status sent = Send(call, [](const absl::Status&) {});
  LOG_IF(WARNING, !sent.ok()) << "cannot publish the latest change: " << sent;
}

void Driver::Core::OnSubscribed(const Event& event) {
  const Event::Subscribed& subscribed = event.subscribed();
  const double heartbeat =
      std::clamp(subscribed.has_heartbeat_interval_seconds()
                     ? subscribed.heartbeat_interval_seconds()
                     : kMaxHeartbeatSeconds,
                 kMinHeartbeatSeconds, kMaxHeartbeatSeconds);
  liveness_limit_ = std::chrono::duration_cast<io::Duration>(
      std::chrono::duration<double>(kMissedHeartbeats * heartbeat));
  ArmLiveness(liveness_limit_);
  *options_.framework.mutable_id() = subscribed.framework_id();
  subscribed_ = true;
  ++subscriptions_;
  former_.reset();
  backoff_.Reset();
  redirects_ = 0;
  unanswered_ = 0;
  is_proxied_ = subscribed.has_master_info() &&
                EndpointOf(subscribed.master_info()) != target_;
  calls_ = std::make_unique<http::ClientConnection>(
      environment_.clock(), environment_.network(), *target_,
      http::ClientOptions{.max_queued_requests = kMaxUnanswered});
  LOG(INFO) << "subscribed at " << target_->ToString() << " as "
            << subscribed.framework_id().value();
  PublishChange();
  scheduler_->OnSubscribed(
      subscribed.framework_id(),
      subscribed.has_master_info() ? subscribed.master_info() : *leader_);
}

bool Driver::Core::FollowRedirect(const http::Response& answer) {
  if (answer.status != 307 || ++redirects_ > kMaxRedirects) return false;
  const std::string location = answer.headers.Get("Location").value_or("");
  const std::optional<io::Endpoint> endpoint = EndpointOfLocation(location);
  if (!endpoint.has_value()) {
    LOG(WARNING) << "redirected to '" << location
                 << "', which is not //ip:port: masters need --hostname with "
                    "an address, or frameworks a zk:// URL";
    return false;
  }
  target_ = endpoint;
  Subscribe();
  return true;
}

void Driver::Core::OnRefused(const http::Response& answer) {
  if (FollowRedirect(answer)) return;
  // 404 and 405 come from another server that has taken a master's address.
  const bool may_pass =
      answer.status == 429 ||
      (options_.framework.has_id() &&
       (answer.status == 401 || answer.status == 404 || answer.status == 405));
  if (answer.status >= 400 && answer.status < 500 && !may_pass) {
    return Fail(Failure::kRefused,
                absl::StrCat(answer.status, " ", answer.body));
  }
  Lose(absl::UnavailableError(
      absl::StrCat("answered ", answer.status, " ", answer.body)));
}

void Driver::Core::Lose(const absl::Status& reason) {
  LOG(WARNING) << "no event stream from "
               << (target_ ? target_->ToString() : "?") << ": " << reason;
  const bool was_subscribed = subscribed_;
  Disconnect();
  RetryLater();
  if (was_subscribed) scheduler_->OnDisconnected();
}

// The call may have used offers, or not: a new subscription settles that. A
// framework without failover_timeout is removed as soon as its stream ends, so
// that this one goes on until the new one has taken its place.
void Driver::Core::Renew(const std::string& reason) {
  LOG(WARNING) << "subscribing again: " << reason;
  former_ = std::move(stream_);
  former_->Mute();
  Disconnect();
  RetryLater();
  scheduler_->OnDisconnected();
}

void Driver::Core::Disconnect() {
  subscribed_ = false;
  liveness_.Cancel();
  retry_.Cancel();
  stream_.reset();
  calls_.reset();
  stream_id_.clear();
}

void Driver::Core::RetryLater() {
  if (!leader_.has_value()) return;
  retry_ =
      environment_.clock().RunAfter(backoff_.NextWithJitter(*random_), [this] {
        // A redirect is not trusted for longer than its stream.
        target_ = leader_.has_value() ? EndpointOf(*leader_) : std::nullopt;
        redirects_ = 0;
        Subscribe();
      });
}

void Driver::Core::Fail(Failure failure, const std::string& message) {
  failure_ = failure;
  Disconnect();
  former_.reset();
  scheduler_->OnError(message);
}

void Driver::Core::ArmLiveness(io::Duration limit) {
  liveness_.Start(environment_.clock(), limit, [this] {
    Lose(absl::DeadlineExceededError("no heartbeats"));
  });
}

absl::Status Driver::Core::Send(const Call& call, OnAnswer on_answer) {
  if (!subscribed_) return absl::UnavailableError("not subscribed");
  if (full()) {
    return absl::ResourceExhaustedError(absl::StrCat(
        kMaxUnanswered, " calls are already waiting for responses"));
  }
  ++unanswered_;
  http::Request request =
      ApiRequest(kPath, options_.media,
                 api::SerializeBody(options_.media, call), authorization());
  request.headers.Set("Mesos-Stream-Id", stream_id_);
  auto done = [this, type = call.type(),
               on_answer = std::move(on_answer)](auto answer) {
    OnCallAnswered(type, std::move(answer), on_answer);
  };
  if (is_proxied_ || WaitsForRegistry(call.type())) {
    calls_->Send(std::move(request), std::move(done));
  } else {
    calls_->SendPipelined(std::move(request), std::move(done));
  }
  return absl::OkStatus();
}

void Driver::Core::OnCallAnswered(Call::Type type,
                                  absl::StatusOr<http::Response> answer,
                                  const OnAnswer& on_answer) {
  --unanswered_;
  if (owes_change_ && answer.ok()) PublishChange();
  if (!answer.ok()) {
    Renew(absl::StrCat("call ", Call::Type_Name(type),
                       " was not answered: ", answer.status().message()));
  } else if (answer->status == 401 || answer->status == 429) {
    Renew(absl::StrCat("call ", Call::Type_Name(type),
                       " was not authenticated: ", answer->body));
  } else if (answer->status == 408 ||
             (answer->status >= 500 &&
              (type == Call::ACCEPT || type == Call::DECLINE))) {
    // Otherwise the master would hold the call's offers for us indefinitely.
    Renew(absl::StrCat("call ", Call::Type_Name(type),
                       " was not processed: ", answer->body));
  } else {
    const absl::Status outcome = OutcomeOfCall(*answer);
    LOG_IF(WARNING, !outcome.ok())
        << "call " << Call::Type_Name(type) << " was answered "
        << answer->status << " " << answer->body;
    if (on_answer) return on_answer(outcome);
    if (!outcome.ok()) scheduler_->OnCallRefused(type, outcome);
  }
}

Driver::Driver(io::Environment& environment, DriverOptions options,
               Scheduler* scheduler)
    : core_(
          std::make_unique<Core>(environment, std::move(options), scheduler)) {}

Driver::~Driver() = default;

void Driver::Start() { core_->Start(); }

absl::Status Driver::Send(Call call) { return Send(std::move(call), nullptr); }

absl::Status Driver::Send(Call call, OnAnswer on_answer) {
  *call.mutable_framework_id() = framework_id();
  return core_->Send(call, std::move(on_answer));
}

void Driver::Acknowledge(const mesos::v1::TaskStatus& status) {
  if (!status.has_uuid()) return;
  api::LocalMessage<Call> call;
  call->set_type(Call::ACKNOWLEDGE);
  call->unsafe_arena_set_allocated_framework_id(api::Borrow(framework_id()));
  Call::Acknowledge& acknowledge = *call->mutable_acknowledge();
  acknowledge.unsafe_arena_set_allocated_agent_id(
      api::Borrow(status.agent_id()));
  acknowledge.unsafe_arena_set_allocated_task_id(api::Borrow(status.task_id()));
  acknowledge.set_uuid(status.uuid());
  // Without a stream the update comes again.
  core_->Send(*call, nullptr).IgnoreError();
}

bool Driver::subscribed() const { return core_->subscribed(); }

bool Driver::full() const { return core_->full(); }

uint64_t Driver::subscriptions() const { return core_->subscriptions(); }

std::optional<Failure> Driver::failure() const { return core_->failure(); }

std::optional<io::Endpoint> Driver::endpoint() const {
  return core_->endpoint();
}

const std::string& Driver::stream_id() const { return core_->stream_id(); }

std::string Driver::authorization() const { return core_->authorization(); }

const FrameworkID& Driver::framework_id() const {
  return core_->framework_id();
}

}  // namespace quorate::scheduler
