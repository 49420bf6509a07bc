// Checks passwords with a slow hash (core/base/crypto/password.h) off the event
// loop, before a request gets to the HttpGuard. The CredentialStore remembers a
// right password, so only its first request waits.
//
//   http::Server server(clock, {}, checks.Before(handler));
//   server.CheckHeads([&](const http::Request& head) {
//     if (auto answer = checks.CheckHead(head)) return answer;
//     ...
//   });

#ifndef QUORATE_CORE_SECURITY_AUTH_PASSWORD_CHECKS_H_
#define QUORATE_CORE_SECURITY_AUTH_PASSWORD_CHECKS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/http/server.h"
#include "core/security/auth/settings.h"
#include "io/environment.h"

namespace quorate::auth {

bool HasSlowHash(const CredentialStore& store, absl::string_view principal);

class PasswordChecks {
 public:
  // These bound the different passwords that wait for their check, or were
  // found wrong within kWrongKept. A further one gets status 429.
  static constexpr size_t kMaxChecks = 32;
  static constexpr size_t kMaxChecksPerPrincipal = 4;
  static constexpr io::Duration kWrongKept = std::chrono::seconds(5);
  static constexpr size_t kMaxWaitingPerCheck = 256;

  // Both arguments outlive this object.
  PasswordChecks(io::Environment& environment, Settings& settings)
      : environment_(environment), settings_(settings) {}

  // Returns a handler that calls `handler` once the password has been checked.
  http::Handler Before(http::Handler handler);
  // Postpones the body until then.
  std::optional<http::Response> CheckHead(const http::Request& head);

 private:
  struct Check {
    bool is_wrong = false;
    std::vector<std::function<void()>> waiting;
    io::Timer expiry;
  };
  // The principal, and a digest of the password and the hash.
  using Key = std::pair<std::string, std::string>;

  // Returns the check for which the request must wait, or null.
  absl::StatusOr<Check*> CheckFor(const http::Request& request);
  void Start(const Key& key, const crypto::Credential& login,
             const std::vector<crypto::Verifier>& hashes);

  io::Environment& environment_;
  Settings& settings_;
  std::map<Key, Check> checks_;
  std::unique_ptr<io::WorkQueue> queue_;  // Created on first use.
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_PASSWORD_CHECKS_H_
