#include "core/security/auth/http_guard.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/flags/text.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/wire/followers.h"
#include "core/security/auth/cross_site.h"
#include "core/security/auth/password_checks.h"

namespace quorate::auth {
namespace {

using http::Request;
using http::Response;

constexpr size_t kMaxQuotedNameBytes = 200;
constexpr io::Duration kTokenWatchInterval = std::chrono::seconds(1);

std::string QuotedName(absl::string_view name) {
  return absl::StrCat(
      "'", flags::Printable(name.substr(0, kMaxQuotedNameBytes)), "'");
}

std::optional<crypto::Credential> CredentialOf(const Request& request) {
  const auto header = request.headers.Get("Authorization");
  return header ? crypto::ParseBasicAuthorization(*header) : std::nullopt;
}

// A browser would answer a Basic challenge with a dialog of its own, in front
// of the web UI's login page.
const char* ChallengeFor(const Request& request) {
  return request.headers.Get("X-Requested-With") == "quorate" ? "Bearer"
                                                              : "Basic";
}

class AuditSink final : public http::Responder::Sink {
 public:
  AuditSink(std::weak_ptr<AuditLog> audit, AuditRecord record,
            http::Responder inner)
      : audit_(std::move(audit)),
        record_(std::move(record)),
        inner_(std::move(inner)) {}

  void Send(Response response) override {
    // After a redirect, the leader records the change.
    const auto audit = audit_.lock();
    if (!audit || response.status == 307)
      return inner_.Send(std::move(response));
    record_.status = response.status;
    audit->WriteDurably(
        record_, [inner = std::make_shared<http::Responder>(std::move(inner_)),
                  response = std::move(response)]() mutable {
          inner->Send(std::move(response));
        });
  }
  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    Write(status);
    return inner_.StartStream(status, std::move(headers), length);
  }
  std::unique_ptr<http::Stream> StartDocument(int status,
                                              http::Headers headers) override {
    Write(status);
    return inner_.StartDocument(status, std::move(headers));
  }

 private:
  void Write(int status) {
    record_.status = status;
    if (const auto audit = audit_.lock()) audit->Write(record_);
  }

  const std::weak_ptr<AuditLog> audit_;
  AuditRecord record_;
  http::Responder inner_;
};

}  // namespace

absl::Status Check(const Approver& approver, const Needs& needs) {
  for (const auto& [action, object] : needs) {
    if (object == kEveryObject
            ? approver.AllowsEverything(action)
            : approver.Allows(action, object ? Name(*object) : std::nullopt)) {
      continue;
    }
    const Name principal = approver.principal();
    return absl::PermissionDeniedError(absl::StrCat(
        "Not authorized: the ACL '", ActionName(action), "' does not allow ",
        principal ? "principal " + QuotedName(*principal)
                  : "an anonymous caller",
        object ? " to use " + QuotedName(*object) : "",
        action == Action::kManageTokens && object == kEveryObject
            ? "; this needs an administrator of the whole cluster"
            : ""));
  }
  return absl::OkStatus();
}

Response Unauthorized(absl::string_view scheme, absl::string_view message) {
  Response response = Response::Text(401, message);
  // One realm for all routes, so that a browser asks for the password once.
  response.headers.Set("WWW-Authenticate",
                       absl::StrCat(scheme, " realm=\"mesos\""));
  return response;
}

HttpGuard::HttpGuard(io::Clock& clock, Settings& settings,
                     const std::shared_ptr<AuditLog>& audit,
                     std::string hostname)
    : clock_(clock),
      settings_(settings),
      audit_(audit),
      hostname_(std::move(hostname)) {}

bool HttpGuard::Requires(Realm realm) const {
  const Config& config = settings_.config();
  switch (realm) {
    case Realm::kPublic:
      return false;
    case Realm::kReadOnly:
    case Realm::kBackup:
      return config.http_readonly;
    case Realm::kReadWrite:
      return config.http_readwrite;
    case Realm::kCalls:
      return config.http_readonly || config.http_readwrite;
    case Realm::kFrameworks:
      return config.frameworks;
  }
  return true;
}

absl::Status HttpGuard::Verify(const crypto::Credential& credential) {
  CredentialStore& store = settings_.credentials();
  if (store.AcceptsQuickly(credential)) return absl::OkStatus();
  absl::Status wrong =
      absl::UnauthenticatedError("The principal or the secret is wrong");
  // PasswordChecks has tried it.
  if (HasSlowHash(store, credential.principal)) return wrong;
  if (clock_.Now() - budget_since_ >= std::chrono::seconds(1)) {
    budget_since_ = clock_.Now();
    spent_iterations_ = 0;
  }
  // A few wrong tries of a person's slow hash must leave time for the daemons.
  const bool is_slow =
      store.SlowCost(credential.principal) >= crypto::kMaxIterations;
  if (spent_iterations_ >= kIterationsPerSecond / (is_slow ? 2 : 1)) {
    return absl::ResourceExhaustedError(
        "The server is receiving too many wrong passwords; try again later");
  }
  if (store.AcceptsSlowly(credential)) return absl::OkStatus();
  spent_iterations_ +=
      static_cast<int64_t>(store.SlowCost(credential.principal));
  return wrong;
}

// A token alone must not open a server that its principal has no login for: an
// agent's principal could otherwise make itself a user of Marathon.
absl::StatusOr<std::string> HttpGuard::VerifyToken(
    absl::string_view token) const {
  if (tokens_ == nullptr) {
    return absl::UnauthenticatedError("This server does not accept tokens");
  }
  auto principal = VerifyAccessToken(*tokens_, token, clock_.WallNow());
  // A follower has no login, and only the rights limit it.
  if (!principal.ok() || settings_.credentials().Has(*principal) ||
      (principal->starts_with(wire::kFollowerPrefix) && has_rights_)) {
    return principal;
  }
  return absl::UnauthenticatedError(
      absl::StrCat("The token is for the principal ", QuotedName(*principal),
                   ", which is not in this server's credentials file"));
}

void HttpGuard::WatchTokens() {
  token_watch_ = clock_.RunAfter(kTokenWatchInterval, [this] {
    WatchTokens();
    streams_.CutRevoked();
  });
}

Refusal HttpGuard::Authenticate(Realm realm, Request& request) {
  const Config& config = settings_.config();
  std::optional<crypto::Credential> credential;
  std::optional<std::string> token;
  if (config.credentials && realm != Realm::kPublic) {
    credential = CredentialOf(request);
    token = AccessTokenOf(request);
  }
  if (token) {
    absl::StatusOr<std::string> principal = VerifyToken(*token);
    const absl::string_view reason = principal.status().message();
    if (principal.ok()) {
      request.principal = *std::move(principal);
      if (!token_watch_) WatchTokens();
    } else if (Requires(realm)) {
      if (!absl::IsUnavailable(principal.status()))
        return Refuse(request, std::nullopt, Unauthorized("Bearer", reason));
      Response response = Response::Text(503, reason);
      client::SendCodes(client::WithCodes(principal.status(),
                                          {client::kTokensUnavailableCode}),
                        response);
      return Refuse(request, std::nullopt, std::move(response));
    }
  } else if (credential) {
    const bool is_replica = realm == Realm::kBackup &&
                            settings_.replicas().AcceptsQuickly(*credential);
    const absl::Status verified =
        is_replica ? absl::OkStatus() : Verify(*credential);
    if (verified.ok()) {
      request.principal = std::move(credential->principal);
    } else if (absl::IsResourceExhausted(verified)) {
      return Refuse(request, std::nullopt,
                    Response::Text(429, verified.message()));
    } else if (Requires(realm)) {
      // An unknown name may be a password that was typed into the wrong field.
      const bool known = settings_.credentials().Has(credential->principal);
      return Refuse(request,
                    known ? std::optional(credential->principal) : std::nullopt,
                    Unauthorized(ChallengeFor(request), verified.message()));
    }
  } else if (Requires(realm)) {
    return Unauthorized(
        ChallengeFor(request),
        "This request needs a principal and its secret (HTTP Basic)");
  }
  if (config.authenticates() && request.query.contains("jsonp")) {
    return Deny(request, "JSONP is disabled while authentication is on");
  }
  if (settings_.acls() != nullptr) {
    request.approver =
        std::make_shared<const Approver>(settings_.acls(), request.principal);
  }
  return std::nullopt;
}

Refusal HttpGuard::CheckSite(Request& request) {
  const absl::Status same =
      CheckSameSite(request, hostname_, settings_.config().allowed_origins);
  if (!same.ok()) return Deny(request, same.message());
  RemoveSiteHeaders(request.headers);
  return std::nullopt;
}

Refusal HttpGuard::Authorize(const Request& request, Intent intent,
                             http::Responder& responder) {
  if (intent.objection.empty() && request.approver != nullptr) {
    intent.objection =
        std::string(Check(*request.approver, intent.needs).message());
  }
  if (intent.objection.empty() && !intent.changes) return std::nullopt;
  AuditRecord record{request.principal,
                     request.peer.ip,
                     std::move(intent.action),
                     std::move(intent.object),
                     403,
                     std::move(intent.details)};
  if (!intent.objection.empty()) {
    audit_.lock()->Write(record);
    return Response::Text(403, intent.objection);
  }
  responder = http::Responder(std::make_unique<AuditSink>(
      audit_, std::move(record), std::move(responder)));
  return std::nullopt;
}

Response HttpGuard::Refuse(const Request& request,
                           std::optional<std::string> principal,
                           Response response) {
  audit_.lock()->Write({std::move(principal), request.peer.ip, request.method,
                        request.path, response.status});
  return response;
}

Response HttpGuard::Deny(const Request& request, absl::string_view message) {
  return Refuse(request, request.principal, Response::Text(403, message));
}

Response HttpGuard::RejectToken(const Request& request,
                                const absl::Status& reason) {
  return Refuse(request, std::nullopt,
                Unauthorized("Bearer", reason.message()));
}

Refusal HttpGuard::RefuseUnlisted(const Request& request) {
  if (!settings_.config().authenticates() && settings_.acls() == nullptr) {
    return std::nullopt;
  }
  return Deny(request, "This request has no access rule, so it is refused");
}

void HttpGuard::WatchStream(const Request& request,
                            http::Responder& responder) {
  if (!request.principal && request.approver == nullptr) return;
  streams_.Watch(
      responder,
      [this, acls = settings_.acls(),
       credential = request.principal ? CredentialOf(request) : std::nullopt,
       token = request.principal ? AccessTokenOf(request) : std::nullopt] {
        CredentialStore& store = settings_.credentials();
        return acls == settings_.acls() &&
               (!token || VerifyToken(*token).ok()) &&
               (!credential || store.AcceptsQuickly(*credential) ||
                (!HasSlowHash(store, credential->principal) &&
                 store.AcceptsSlowly(*credential)));
      });
}

void HttpGuard::WatchSubscription(const Request& request,
                                  http::Responder& responder) {
  if (!request.principal) return;
  streams_.Watch(responder, [this, principal = *request.principal,
                             token = AccessTokenOf(request)] {
    return settings_.credentials().Has(principal) &&
           !(token && absl::IsUnauthenticated(VerifyToken(*token).status()));
  });
}

}  // namespace quorate::auth
