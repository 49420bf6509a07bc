#include "core/security/auth/password_checks.h"

#include <algorithm>

#include "core/base/crypto/password.h"
#include "core/base/http/postponed_body.h"

namespace quorate::auth {
namespace {

static_assert(kMaxSecretsPerPrincipal * crypto::kMaxIterations <
              crypto::kPasswordIterations);

http::Response TooManyPasswords() {
  return http::Response::Text(
      429, "The server is receiving too many wrong passwords; try again later");
}

}  // namespace

bool HasSlowHash(const CredentialStore& store, absl::string_view principal) {
  return store.SlowCost(principal) >= crypto::kPasswordIterations;
}

http::Handler PasswordChecks::Before(http::Handler handler) {
  return [this, handler = std::move(handler)](http::Request request,
                                              http::Responder responder) {
    const absl::StatusOr<Check*> check = CheckFor(request);
    if (!check.ok()) return responder.Send(TooManyPasswords());
    if (*check == nullptr)
      return handler(std::move(request), std::move(responder));
    if ((*check)->waiting.size() >= kMaxWaitingPerCheck)
      return responder.Send(TooManyPasswords());
    (*check)->waiting.emplace_back([handler, request = std::move(request),
                                    kept = std::make_shared<http::Responder>(
                                        std::move(responder))]() mutable {
      handler(std::move(request), std::move(*kept));
    });
  };
}

std::optional<http::Response> PasswordChecks::CheckHead(
    const http::Request& head) {
  const absl::StatusOr<Check*> check = CheckFor(head);
  if (!check.ok()) return TooManyPasswords();
  if (*check == nullptr) return std::nullopt;
  return http::Response{.status = http::kPostponeBody};
}

absl::StatusOr<PasswordChecks::Check*> PasswordChecks::CheckFor(
    const http::Request& request) {
  const auto header = request.headers.Get("Authorization");
  const auto login =
      header ? crypto::ParseBasicAuthorization(*header) : std::nullopt;
  CredentialStore& store = settings_.credentials();
  if (!login || !HasSlowHash(store, login->principal) ||
      store.AcceptsQuickly(*login)) {
    return nullptr;
  }
  const std::vector<crypto::Verifier> hashes =
      store.Verifiers(login->principal);
  const Key key(login->principal,
                crypto::HmacSha256(hashes.front().stored_key, login->secret));
  if (!checks_.contains(key)) {
    const size_t own = std::ranges::count_if(checks_, [&](const auto& each) {
      return each.first.first == login->principal;
    });
    if (own >= kMaxChecksPerPrincipal || checks_.size() >= kMaxChecks)
      return absl::ResourceExhaustedError("too many passwords");
    Start(key, *login, hashes);
  }
  Check& check = checks_[key];
  return check.is_wrong ? nullptr : &check;
}

// The work has its own copy of the hash, since the password may be changed.
void PasswordChecks::Start(const Key& key, const crypto::Credential& login,
                           const std::vector<crypto::Verifier>& hashes) {
  const auto copy = std::make_shared<CredentialStore>();
  copy->Set(login.principal, hashes);
  if (queue_ == nullptr) queue_ = environment_.NewWorkQueue("passwords");
  queue_->Run([copy, login] { copy->AcceptsSlowly(login); },
              [this, copy, login, key] {
                Check& check = checks_.at(key);
                const auto waiting = std::exchange(check.waiting, {});
                if (copy->AcceptsQuickly(login)) {
                  settings_.credentials().KeepVerified(*copy);
                  checks_.erase(key);
                } else {
                  check.is_wrong = true;
                  check.expiry = environment_.clock().RunAfter(
                      kWrongKept,
                      [this, key] { checks_.erase(checks_.find(key)); });
                }
                for (const auto& resume : waiting) resume();
              });
}

}  // namespace quorate::auth
