#include "core/security/auth/tokens/token_subscriber.h"

#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::auth {

TokenSubscriber::TokenSubscriber(io::Environment& environment,
                                 Security& security,
                                 const election::MasterLocation& master)
    : environment_(environment),
      security_(security),
      table_(environment.clock()),
      backoff_(std::chrono::milliseconds(100), kTokenRenewal / 2),
      detector_(election::NewDetector(
          environment, master, /*cluster_id=*/"",
          std::bind_front(&TokenSubscriber::OnLeader, this))) {
  security_.guard().AcceptTokens(table_);
}

// While no leader is known, the stream from the last one is kept.
void TokenSubscriber::OnLeader(
    const std::optional<mesos::v1::MasterInfo>& leader) {
  if (!leader) return;
  leader_ = {leader->address().ip(),
             static_cast<uint16_t>(leader->address().port())};
  backoff_.Reset();
  Connect();
}

void TokenSubscriber::Connect() {
  http::Request request{.target = "/token-hashes?accounts=true"};
  if (const std::string header = security_.Authorization(); !header.empty()) {
    request.headers.Set("Authorization", header);
  }
  decoder_ = http::RecordDecoder();
  connection_.emplace(environment_.clock(), environment_.network(), *leader_,
                      http::ClientOptions{});
  connection_->SendForStream(
      std::move(request),
      {.on_head =
           [this](const http::Response& head) {
             if (head.status == 200) return;
             Retry(absl::StrCat("the master answers /token-hashes with status ",
                                head.status));
           },
       .on_data = std::bind_front(&TokenSubscriber::OnData, this),
       .on_closed =
           [this](const absl::Status&) {
             Retry("there is no connection to a leading master");
           }});
  AwaitData();
}

void TokenSubscriber::OnData(absl::string_view bytes) {
  bool valid = true;
  const absl::Status fed = decoder_.Feed(bytes, [&](absl::string_view record) {
    wire::TokenUpdate update;
    valid = valid && update.ParseFromArray(record.data(),
                                           static_cast<int>(record.size()));
    if (!valid) return;
    table_.Apply(update);
    if (update.has_accounts() && on_accounts_) on_accounts_(update.accounts());
  });
  if (!fed.ok() || !valid) return Retry("the master sent a malformed list");
  backoff_.Reset();
  AwaitData();
}

void TokenSubscriber::AwaitData() {
  timer_ = environment_.clock().RunAfter(
      2 * kTokenRenewal, [this] { Retry("the leading master is silent"); });
}

void TokenSubscriber::Retry(const std::string& problem) {
  table_.Interrupt(problem);
  timer_ =
      environment_.clock().RunAfter(backoff_.Next(), [this] { Connect(); });
  connection_.reset();
}

}  // namespace quorate::auth
