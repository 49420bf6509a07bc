#include "core/framework/executor/agent_client.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/logging.h"
#include "core/protocol/api/media.h"

namespace quorate::executor {
namespace {

using scheduler::Subscription;

constexpr absl::string_view kPath = "/api/v1/executor";
constexpr api::MediaType kMedia = api::MediaType::kProtobuf;
constexpr io::Duration kMinBackoff = std::chrono::milliseconds(50);
// A restarted agent waits for subscription_backoff_max: several attempts have
// to fall into that time.
constexpr int kAttemptsPerBackoffMax = 4;
// An executor without checkpoints tries this long to subscribe the first time.
constexpr io::Duration kFirstSubscriptionTimeout = std::chrono::seconds(10);
// An agent takes no more updates of a task while too many wait for its
// framework. They are offered again at this interval.
constexpr io::Duration kResendInterval = std::chrono::seconds(10);

}  // namespace

AgentClient::AgentClient(io::Environment& environment,
                         const ExecutorOptions& options, Listener* listener)
    : environment_(environment),
      options_(options),
      listener_(listener),
      random_(environment.random().Split("agent_client")),
      backoff_(kMinBackoff,
               std::max(kMinBackoff, options.subscription_backoff_max /
                                         kAttemptsPerBackoffMax)) {}

void AgentClient::Start() { Subscribe(); }

AgentClient::Call AgentClient::MakeCall(Call::Type type) const {
  Call call;
  call.set_type(type);
  call.mutable_executor_id()->set_value(options_.executor_id);
  call.mutable_framework_id()->set_value(options_.framework_id);
  return call;
}

void AgentClient::Subscribe() {
  Call call = MakeCall(Call::SUBSCRIBE);
  Call::Subscribe& subscribe = *call.mutable_subscribe();
  for (const auto& [id, task] : tasks_) {
    const absl::Status parsed =
        api::ParseBody(kMedia, task, subscribe.add_unacknowledged_tasks());
    CHECK(parsed.ok()) << parsed;
  }
  for (const Call& sent : updates_) {
    *subscribe.add_unacknowledged_updates() = sent.update();
  }
  in_subscription_ = updates_.size();
  stream_ = std::make_unique<Subscription>(
      environment_, options_.agent, kPath, kMedia,
      api::SerializeBody(kMedia, call),
      Subscription::Callbacks{
          .on_open = [](const http::Response&) {},
          .on_record = [this](absl::string_view record) { OnRecord(record); },
          .on_refused =
              [this](const http::Response& answer) { OnRefused(answer); },
          .on_closed = [this](const absl::Status& why) { Lose(why); }},
      options_.authorization);
}

void AgentClient::OnRecord(absl::string_view record) {
  Event& event = event_.Next(record.size());
  const absl::Status parsed = api::ParseBody(kMedia, record, &event);
  if (!parsed.ok()) return Lose(parsed);
  switch (event.type()) {
    case Event::HEARTBEAT:
      return;
    case Event::ERROR:
      return Abandon(absl::FailedPreconditionError(event.error().message()));
    case Event::SUBSCRIBED:
      LOG_IF(INFO, LogsInfo())
          << "subscribed at agent " << options_.agent.ToString();
      subscribed_ = true;
      was_subscribed_ = true;
      lost_ = false;
      give_up_.Cancel();
      backoff_.Reset();
      calls_ = std::make_unique<http::ClientConnection>(
          environment_.clock(), environment_.network(), options_.agent,
          http::ClientOptions{});
      for (size_t i = in_subscription_; i < updates_.size(); ++i)
        Send(updates_[i]);
      if (in_subscription_ > 0) ResendLater();
      break;
    case Event::ACKNOWLEDGED:
      OnAcknowledged(event.acknowledged());
      break;
    default:
      break;
  }
  listener_->OnEvent(event);
}

void AgentClient::OnAcknowledged(const Event::Acknowledged& acknowledged) {
  tasks_.erase(acknowledged.task_id().value());
  std::erase_if(updates_, [&](const Call& call) {
    return call.update().status().uuid() == acknowledged.uuid();
  });
}

void AgentClient::OnRefused(const http::Response& answer) {
  const absl::Status why = absl::UnavailableError(
      absl::StrCat("the agent answered ", answer.status, " ", answer.body));
  // An agent answers 400 or 403 to an executor that it does not know. Any other
  // status comes from an agent that is not ready yet, or from another program
  // at its address, and is no reason to end a task.
  if (answer.status == 400 || answer.status == 403) return Abandon(why);
  Lose(why);
}

io::Duration AgentClient::ReconnectTimeout() const {
  if (options_.checkpoint) return options_.recovery_timeout;
  // Without checkpoints the agent's next process would not know this executor.
  return was_subscribed_ ? io::Duration::zero() : kFirstSubscriptionTimeout;
}

void AgentClient::Lose(const absl::Status& why) {
  subscribed_ = false;
  stream_.reset();
  calls_.reset();
  if (!lost_) {
    LOG(WARNING) << "lost the connection to the agent: " << why;
    lost_ = true;
    give_up_ = environment_.clock().RunAfter(ReconnectTimeout(), [this, why] {
      Abandon(absl::DeadlineExceededError(
          absl::StrCat("the agent did not come back: ", why.message())));
    });
  }
  retry_ = environment_.clock().RunAfter(backoff_.NextWithJitter(*random_),
                                         [this] { Subscribe(); });
}

void AgentClient::Abandon(const absl::Status& why) {
  abandoned_ = true;
  subscribed_ = false;
  give_up_.Cancel();
  retry_.Cancel();
  stream_.reset();
  calls_.reset();
  listener_->OnAbandoned(why);
}

void AgentClient::AddTask(const mesos::v1::TaskInfo& task) {
  tasks_[task.task_id().value()] = api::SerializeBody(kMedia, task);
}

void AgentClient::SendUpdate(mesos::v1::TaskStatus status) {
  status.set_uuid(environment_.random().UuidBytes());
  status.set_timestamp(io::ToUnixSeconds(environment_.clock().WallNow()));
  status.set_source(mesos::v1::TaskStatus::SOURCE_EXECUTOR);
  status.mutable_executor_id()->set_value(options_.executor_id);
  Call call = MakeCall(Call::UPDATE);
  *call.mutable_update()->mutable_status() = std::move(status);
  updates_.push_back(std::move(call));
  // Otherwise the update is sent with the next subscription, or right after it.
  if (subscribed_) Send(updates_.back());
}

void AgentClient::Send(const Call& update) {
  calls_->Send(
      scheduler::ApiRequest(kPath, kMedia, api::SerializeBody(kMedia, update),
                            options_.authorization),
      [this](auto answer) { OnUpdateAnswered(answer); });
}

void AgentClient::ResendLater() {
  resend_ = environment_.clock().RunAfter(kResendInterval, [this] {
    if (!subscribed_) return;
    for (const Call& update : updates_) Send(update);
  });
}

bool AgentClient::HasUnacknowledged(const std::string& task_id) const {
  return std::any_of(updates_.begin(), updates_.end(), [&](const Call& call) {
    return call.update().status().task_id().value() == task_id;
  });
}

void AgentClient::OnUpdateAnswered(
    const absl::StatusOr<http::Response>& answer) {
  if (!answer.ok()) return Lose(answer.status());
  if (answer->status == 503 && answer->headers.Has("Retry-After")) {
    return ResendLater();
  }
  if (answer->status == 408 || answer->status >= 500) return OnRefused(*answer);
  if (answer->status != 202) {
    LOG(ERROR) << "the agent refuses an update: " << answer->status << " "
               << answer->body;
  }
}

}  // namespace quorate::executor
