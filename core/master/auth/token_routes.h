// The routes below /tokens, which create, list and revoke access tokens, and
// those that begin and end a session of the web UI.

#ifndef QUORATE_CORE_MASTER_AUTH_TOKEN_ROUTES_H_
#define QUORATE_CORE_MASTER_AUTH_TOKEN_ROUTES_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/master/auth/token_publisher.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

class TokenRoutes {
 public:
  // These count the tokens that have not expired.
  static constexpr size_t kMaxTokens = 2000;
  static constexpr size_t kMaxTokensPerPrincipal = 100;
  static constexpr int kMaxAncestors = 8;
  static constexpr size_t kMaxDescriptionBytes = 256;
  static constexpr std::chrono::days kDefaultLifetime{30};
  static constexpr std::chrono::days kMaxLifetime{731};
  static constexpr std::chrono::hours kSessionLifetime{12};
  // A further session ends the principal's oldest.
  static constexpr size_t kMaxSessionsPerPrincipal = 20;

  // All arguments outlive this object.
  TokenRoutes(Context& context, Dispatch& dispatch, TokenPublisher& publisher);

 private:
  using Token = registry::Registry::Token;

  void Create(const http::Request& request, http::Responder responder);
  void List(const http::Request& request, http::Responder responder);
  void Revoke(const http::Request& request, http::Responder responder);
  void LogIn(const http::Request& request, http::Responder responder);
  void LogOut(const http::Request& request, http::Responder responder);
  // The token that the request asks for, without its id and hash.
  absl::StatusOr<Token> Requested(const http::Request& request) const;
  // At a limit, a login ends an earlier one of its user. All else fails.
  absl::Status MakeRoom(const Token& added);
  // The ids of the principal's plain logins on which no token depends, by age.
  using Logins = std::multimap<int64_t, std::string>;
  Logins DispensableLogins(const Token& added) const;
  void End(const std::string& id);
  bool HasExpired(const Token& token) const;

  Context& context_;
  TokenPublisher& publisher_;
  // The principals of the tokens that wait for the registry.
  std::multiset<std::string> pending_;
  std::set<std::string> ending_;  // The ids whose revocation waits likewise.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_TOKEN_ROUTES_H_
