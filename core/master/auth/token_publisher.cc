#include "core/master/auth/token_publisher.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/http/recordio.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/security.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/accounts/merge.h"

namespace quorate::master {
namespace {

constexpr io::Duration kChangeHeadStart = std::chrono::milliseconds(200);

std::string RecordOf(const wire::AgentMessage& message) {
  return http::EncodeRecord(message.token_update().SerializeAsString());
}

}  // namespace

class TokenPublisher::HeadStartSink final : public http::Responder::Sink {
 public:
  HeadStartSink(TokenPublisher& publisher, http::Responder inner)
      : publisher_(publisher),
        inner_(std::make_shared<http::Responder>(std::move(inner))) {}

  void Send(http::Response response) override {
    if (response.status != 200) return inner_->Send(std::move(response));
    // Standbys learn of a commit from the next heartbeat, which this sends.
    publisher_.context_.registry->Confirm([] {});
    std::list<io::Timer>& timers = publisher_.head_starts_;
    const auto timer = timers.emplace(timers.end());
    *timer = publisher_.context_.clock().RunAfter(
        kChangeHeadStart, [&timers, timer, inner = inner_, response] {
          inner->Send(response);
          timers.erase(timer);
        });
  }
  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    return inner_->StartStream(status, std::move(headers), length);
  }

 private:
  TokenPublisher& publisher_;
  const std::shared_ptr<http::Responder> inner_;
};

http::Responder TokenPublisher::WithHeadStart(http::Responder responder) {
  return http::Responder(
      std::make_unique<HeadStartSink>(*this, std::move(responder)));
}

TokenPublisher::TokenPublisher(Context& context,
                               std::function<void()> on_confirmed)
    : context_(context), on_confirmed_(std::move(on_confirmed)) {
  context_.tokens = this;
}

void TokenPublisher::Start() {
  for (const auto& [id, token] : context_.registry->state().tokens()) {
    published_.insert(id);
  }
  TakeAccounts();
  Renew();
}

bool TokenPublisher::TakeAccounts() {
  if (context_.accounts == nullptr) return false;
  const rights::Accounts accounts = context_.accounts->ForOthers();
  std::string bytes = accounts.SerializeAsString();
  if (bytes == accounts_) return false;
  accounts_ = std::move(bytes);
  agents_accounts_ = rights::AccountsForAgents(accounts).SerializeAsString();
  return true;
}

// Any login may subscribe, but the hashes of passwords are secrets.
const std::string& TokenPublisher::AccountsFor(
    const std::string& principal) const {
  const auto& acls = context_.security->settings().acls();
  const bool is_trusted =
      !principal.empty() &&
      (acls == nullptr ||
       acls->AllowsEverything(auth::Action::kUseSecrets, principal));
  return is_trusted ? accounts_ : agents_accounts_;
}

void TokenPublisher::Renew() {
  timer_ = context_.clock().RunAfter(auth::kTokenRenewal, [this] { Renew(); });
  // Most clusters without authentication never have a subscriber.
  if (context_.security->config().credentials || !agents_.empty() ||
      !streams_.empty()) {
    context_.registry->Confirm([this] { Publish(); });
  }
}

wire::AgentMessage TokenPublisher::UpdateFrom(
    const std::set<std::string>& known) const {
  wire::AgentMessage message;
  wire::TokenUpdate& update = *message.mutable_token_update();
  *update.mutable_term() = context_.term;
  const auto& tokens = context_.registry->state().tokens();
  for (const std::string& id : known) {
    if (!tokens.contains(id)) update.add_removed(id);
  }
  for (const auto& [id, token] : tokens) {
    if (known.contains(id)) continue;
    wire::TokenUpdate::Token& added = *update.add_added();
    added.set_hash(token.hash());
    added.set_principal(token.principal());
    *added.mutable_expires() = token.expires();
  }
  return message;
}

void TokenPublisher::Publish() {
  on_confirmed_();
  wire::AgentMessage message = UpdateFrom(published_);
  const bool has_accounts = TakeAccounts();
  if (has_accounts)
    message.mutable_token_update()->set_accounts(agents_accounts_);
  for (const std::string& id : message.token_update().removed()) {
    published_.erase(id);
  }
  for (const auto& token : message.token_update().added()) {
    published_.insert(auth::TokenIdOf(token.hash()));
  }
  std::erase_if(agents_, [&](const std::string& id) {
    const Agent* agent = context_.cluster.FindAgent(id);
    if (agent == nullptr || !agent->connected()) return true;
    agent->peer->Send(message);
    return false;
  });
  streams_.remove_if([&](const Subscription& each) {
    if (has_accounts)
      message.mutable_token_update()->set_accounts(AccountsFor(each.principal));
    each.stream->Write(RecordOf(message));
    return each.stream->queued_bytes() > kMaxUnreadBytes;
  });
}

wire::AgentMessage TokenPublisher::CompleteList(
    const std::string& accounts) const {
  wire::AgentMessage message = UpdateFrom({});
  message.mutable_token_update()->set_complete(true);
  message.mutable_token_update()->set_accounts(accounts);
  return message;
}

void TokenPublisher::Subscribe(const Agent& agent) {
  context_.registry->Confirm([this, id = agent.id] {
    const Agent* subscriber = context_.cluster.FindAgent(id);
    if (subscriber == nullptr || !subscriber->connected()) return;
    agents_.insert(id);
    subscriber->peer->Send(CompleteList(agents_accounts_));
  });
}

void TokenPublisher::Subscribe(std::string principal,
                               http::Responder responder) {
  context_.registry->Confirm(
      [this, principal = std::move(principal),
       shared = std::make_shared<http::Responder>(std::move(responder))] {
        AddStream(principal, *shared);
      });
}

void TokenPublisher::AddStream(const std::string& principal,
                               http::Responder& responder) {
  const auto same = [&](const auto& it) { return it.principal == principal; };
  if (std::ranges::count_if(streams_, same) == kMaxStreamsPerPrincipal) {
    streams_.erase(std::ranges::find_if(streams_, same));
  }
  const auto added = streams_.insert(
      streams_.end(),
      {principal,
       responder.StartStream(200, {{"Content-Type", "application/recordio"}})});
  added->stream->OnClosed([this, added] { streams_.erase(added); });
  added->stream->Write(RecordOf(CompleteList(AccountsFor(principal))));
}

}  // namespace quorate::master
