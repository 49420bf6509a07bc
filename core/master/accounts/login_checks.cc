#include "core/master/accounts/login_checks.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/flags/text.h"
#include "core/master/agents/agents.h"
#include "core/master/state/host_records.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/volumes/inquiry.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::master {
namespace {

constexpr io::Duration kLoginPollInterval = std::chrono::milliseconds(200);

// For a login that the registry has neither accepted nor refused.
absl::Status Unchecked(const char* code, absl::string_view reason) {
  return client::Because(code, absl::FailedPreconditionError(reason));
}

}  // namespace

LoginChecks::LoginChecks(Context& context, Agents& agents) : context_(context) {
  agents.OnAnswers(std::bind_front(&LoginChecks::OnAnswer, this));
}

void LoginChecks::Check(const std::string& registry, const json::Value& login,
                        std::function<void(const absl::Status&)> done) {
  if (inquiries_.size() >= kMaxChecks)
    return done(absl::UnavailableError("too many logins are being checked"));
  using Object = json::Value::Object;
  volumes::Question question;
  question.set_id(context_.environment.random().Uuid());
  question.mutable_inspect()->set_stored_logins(json::ToText(
      json::Value(Object{{"auths", json::Value(Object{{registry, login}})}})));
  Inquiry& inquiry = inquiries_[question.id()] = {
      question.SerializeAsString(), std::move(done), context_.clock().Now()};
  for (const auto& [id, agent] : context_.cluster.agents()) {
    if (agent->connected() && agent->peer->authenticated() &&
        !agent->suspected && inquiry.unasked.size() < kMaxAgents)
      inquiry.unasked.push_back(id);
  }
  inquiry.failure = Unchecked(client::kSilentHostCode,
                              "no agent that can pull images is connected");
  Poll(question.id());
}

// Messages may be lost, and an agent answers only when it is asked.
void LoginChecks::Poll(const std::string& id) {
  Inquiry& inquiry = inquiries_.at(id);
  const io::Instant now = context_.clock().Now();
  if (!inquiry.unasked.empty() &&
      (inquiry.pending.empty() || now - inquiry.last_began >= kHeadStart)) {
    inquiry.pending.push_back(inquiry.unasked.back());
    inquiry.unasked.pop_back();
    inquiry.last_began = now;
  }
  if (inquiry.pending.empty()) return Finish(id, inquiry.failure);
  if (now - inquiry.began >= kTimeout) {
    return Finish(
        id, Unchecked(client::kUnfinishedCode,
                      "the registry has not answered the agents in time"));
  }
  wire::AgentMessage message;
  wire::FrameworkMessage& to = *message.mutable_framework_message();
  *to.mutable_term() = context_.term;
  to.mutable_framework_id()->set_value("");
  to.mutable_executor_id()->set_value(std::string(volumes::kInquiryChannel));
  to.set_data(inquiry.question);
  for (const std::string& agent_id : inquiry.pending) {
    const Agent* agent = context_.cluster.FindAgent(agent_id);
    if (agent != nullptr && agent->connected() && agent->peer->authenticated())
      agent->peer->Send(message);
  }
  inquiry.timer = context_.clock().RunAfter(
      kLoginPollInterval, [this, id] { Poll(std::string(id)); });
}

void LoginChecks::OnAnswer(const Agent& agent, const std::string& data) {
  using volumes::ImageFacts;
  volumes::Answer answer;
  if (!answer.ParseFromString(data) || !inquiries_.contains(answer.id()))
    return;
  Inquiry& inquiry = inquiries_.at(answer.id());
  const ImageFacts::State state = answer.image().state();
  if (state == ImageFacts::PENDING ||
      std::erase(inquiry.pending, agent.id) == 0 ||
      state == ImageFacts::UNSUPPORTED) {
    return;
  }
  if (state == ImageFacts::FOUND) return Finish(answer.id(), absl::OkStatus());
  const std::string reason = flags::Printable(absl::StrCat(
      "on ", HostNameAt(context_.registry->state(), agent.info.hostname()),
      ", ", answer.image().message()));
  if (state == ImageFacts::REFUSED)
    return Finish(answer.id(), absl::FailedPreconditionError(reason));
  inquiry.failure = Unchecked(client::kUnavailableCode, reason);
}

void LoginChecks::Finish(const std::string& id, const absl::Status& status) {
  inquiries_.extract(id).mapped().done(status);
}

}  // namespace quorate::master
