// The steps that protect an HTTP request, for the gates of the master, the
// agent and the frameworks. A gate knows its routes and calls them in order:
//
//   if (auto refusal = guard.Authenticate(realm, request)) ...
//   if (auto refusal = guard.CheckSite(request)) ...     // if it may change
//   return guard.Authorize(request, intent, responder);

#ifndef QUORATE_CORE_SECURITY_AUTH_HTTP_GUARD_H_
#define QUORATE_CORE_SECURITY_AUTH_HTTP_GUARD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/acls.h"
#include "core/security/auth/audit_log.h"
#include "core/security/auth/settings.h"
#include "core/security/auth/stream_registry.h"
#include "io/clock.h"

namespace quorate::auth {

// Which setting makes a route ask for a password.
enum class Realm {
  kPublic,      // None.
  kReadOnly,    // Config::http_readonly
  kReadWrite,   // Config::http_readwrite
  kCalls,       // Either of the two: /api/v1 both reads and writes.
  kFrameworks,  // Config::frameworks
  kBackup,      // As kReadOnly, and a replica's credential is accepted too.
};

// One permission that a request needs.
struct Need {
  Action action;
  std::optional<std::string> object = std::nullopt;
};
// As the object of a Need: it is unknown, so every object must be allowed.
inline constexpr char kEveryObject[] = "(all)";
using Needs = std::vector<Need>;

// What a request is about to do.
struct Intent {
  std::string action;  // For the audit log: "TEARDOWN", "PUT".
  std::string object = {};
  Needs needs = {};
  bool changes = false;
  // If not empty, the request is denied for this reason whatever the ACLs say.
  std::string objection = {};
  std::map<std::string, std::string> details = {};  // For the audit log.
};

// PermissionDenied, naming the ACL, for the first need that is not allowed.
absl::Status Check(const Approver& approver, const Needs& needs);

using Refusal = std::optional<http::Response>;

// Status 401 with a challenge for `scheme`.
http::Response Unauthorized(absl::string_view scheme,
                            absl::string_view message);

class HttpGuard {
 public:
  // Wrong passwords may take this many PBKDF2 iterations per second, about a
  // tenth of a core. Beyond that, a password that has not been verified before
  // gets status 429, and the event loop stays responsive.
  static constexpr int64_t kIterationsPerSecond =
      50 * crypto::kDefaultIterations;

  // `clock` and `settings` outlive the guard. `hostname` is the server's own.
  HttpGuard(io::Clock& clock, Settings& settings,
            const std::shared_ptr<AuditLog>& audit, std::string hostname);

  // Accepts access tokens from now on. `tokens` outlives all requests.
  void AcceptTokens(const TokenSource& tokens) { tokens_ = &tokens; }

  // This server applies --rights, so it accepts the tokens of followers.
  void AcceptFollowers() { has_rights_ = true; }

  // Sets the request's principal and approver. Where the realm does not ask for
  // a password, a caller with a wrong one is anonymous. An access token stands
  // for the password of a principal that this server knows.
  Refusal Authenticate(Realm realm, http::Request& request);

  // Refuses a request from another site's page. A request that passes may be
  // forwarded to another address.
  Refusal CheckSite(http::Request& request);

  // Status 403, with a record in the audit log, unless the caller has all that
  // the intent needs. An allowed change is recorded when `responder` answers.
  Refusal Authorize(const http::Request& request, Intent intent,
                    http::Responder& responder);
  // Status 403, with a record in the audit log.
  http::Response Deny(const http::Request& request, absl::string_view message);
  // Status 401 for an invalid executor token, with a record in the audit log.
  http::Response RejectToken(const http::Request& request,
                             const absl::Status& reason);
  // For a route that no table lists. Refuses it if any protection is on.
  Refusal RefuseUnlisted(const http::Request& request);

  // A stream in answer to the request is cut when the caller's password or
  // token is no longer valid, or the ACLs change.
  void WatchStream(const http::Request& request, http::Responder& responder);
  // The stream is cut only when its principal or token is gone. A framework may
  // lose its tasks with its stream, so a new secret must not end it.
  void WatchSubscription(const http::Request& request,
                         http::Responder& responder);
  void OnSettingsChanged() { streams_.CutRevoked(); }

 private:
  bool Requires(Realm realm) const;
  // Unauthenticated, or ResourceExhausted if there is no time to check it.
  absl::Status Verify(const crypto::Credential& credential);
  // The principal. Fails with Unauthenticated or Unavailable.
  absl::StatusOr<std::string> VerifyToken(absl::string_view token) const;
  void WatchTokens();
  http::Response Refuse(const http::Request& request,
                        std::optional<std::string> principal,
                        http::Response response);

  io::Clock& clock_;
  Settings& settings_;
  const std::weak_ptr<AuditLog> audit_;
  const std::string hostname_;
  StreamRegistry streams_;
  io::Instant budget_since_;
  int64_t spent_iterations_ = 0;
  const TokenSource* tokens_ = nullptr;
  bool has_rights_ = false;
  // Runs from the first use of a token, and cuts the streams of invalid ones.
  std::optional<io::Timer> token_watch_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_HTTP_GUARD_H_
