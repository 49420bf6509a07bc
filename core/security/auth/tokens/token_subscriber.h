// Makes a framework's server accept access tokens. It keeps a TokenTable
// current from the leading master's /token-hashes, which it reads with the
// framework's own credential.

#ifndef QUORATE_CORE_SECURITY_AUTH_TOKENS_TOKEN_SUBSCRIBER_H_
#define QUORATE_CORE_SECURITY_AUTH_TOKENS_TOKEN_SUBSCRIBER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/backoff.h"
#include "core/base/http/client.h"
#include "core/base/http/recordio.h"
#include "core/coordination/election/election.h"
#include "core/security/auth/security.h"
#include "core/security/auth/tokens/token_table.h"
#include "io/environment.h"

namespace quorate::auth {

class TokenSubscriber {
 public:
  // `environment` and `security` outlive the subscriber, and the subscriber
  // outlives the server's requests.
  TokenSubscriber(io::Environment& environment, Security& security,
                  const election::MasterLocation& master);

  // `take` gets the serialized users and teams whenever the master sends them.
  void OnAccounts(std::function<void(const std::string&)> take) {
    on_accounts_ = std::move(take);
  }
  // The master that was last known to lead.
  const std::optional<io::Endpoint>& leader() const { return leader_; }

 private:
  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader);
  void Connect();
  void OnData(absl::string_view bytes);
  void AwaitData();
  void Retry(const std::string& problem);

  io::Environment& environment_;
  Security& security_;
  TokenTable table_;
  std::function<void(const std::string&)> on_accounts_;
  std::optional<io::Endpoint> leader_;
  std::optional<http::ClientConnection> connection_;
  http::RecordDecoder decoder_;
  Backoff backoff_;
  io::Timer timer_;  // For the next attempt, or for a stream that is silent.
  std::unique_ptr<election::Detector> detector_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_TOKENS_TOKEN_SUBSCRIBER_H_
