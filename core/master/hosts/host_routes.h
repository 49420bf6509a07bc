// The operator's routes below /hosts and /join-tokens.

#ifndef QUORATE_CORE_MASTER_HOSTS_HOST_ROUTES_H_
#define QUORATE_CORE_MASTER_HOSTS_HOST_ROUTES_H_

#include <chrono>
#include <cstddef>
#include <set>
#include <string>

#include "core/master/hosts/host_table.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

class HostRoutes {
 public:
  static constexpr size_t kMaxTokens = 100;  // Those that have not expired.
  static constexpr std::chrono::seconds kDefaultLifetime = std::chrono::days(1);
  static constexpr std::chrono::seconds kMaxLifetime = std::chrono::days(731);

  // All arguments outlive this object.
  HostRoutes(Context& context, Dispatch& dispatch,
             const HostAuthority& authority, HostTable& table);

 private:
  using Token = registry::Registry::JoinToken;

  void ListHosts(const http::Request& request, http::Responder responder);
  void RemoveHost(const http::Request& request, http::Responder responder);
  void ListTokens(const http::Request& request, http::Responder responder);
  void CreateToken(const http::Request& request, http::Responder responder);
  void RevokeToken(const http::Request& request, http::Responder responder);
  // The token that the request asks for, without its id and hash.
  absl::StatusOr<Token> Requested(const http::Request& request) const;
  bool HasExpired(const Token& token) const;

  Context& context_;
  const HostAuthority& authority_;
  HostTable& table_;
  // The request keys of the tokens that wait for the registry.
  std::multiset<std::string> pending_tokens_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_HOST_ROUTES_H_
