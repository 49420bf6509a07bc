#include "core/framework/v0/authenticator.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/framework/v0/messages.pb.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

namespace internal = mesos::internal;

constexpr char kMechanism[] = "CRAM-MD5";
constexpr io::Duration kAttemptTimeout = std::chrono::seconds(15);
// Each attempt holds a connection. One host cannot take all of them.
constexpr size_t kMaxAttempts = 1000;
constexpr int kMaxAttemptsPerHost = 100;

}  // namespace

std::string CramMd5Digest(absl::string_view secret,
                          absl::string_view challenge) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  if (HMAC(EVP_md5(), secret.data(), static_cast<int>(secret.size()),
           reinterpret_cast<const unsigned char*>(challenge.data()),
           challenge.size(), digest, &size) == nullptr) {
    ERR_clear_error();
    return "";
  }
  return absl::BytesToHexString({reinterpret_cast<char*>(digest), size});
}

Authenticator::Authenticator(Messenger& messenger, auth::Security& security,
                             OnVerified on_verified)
    : messenger_(messenger),
      security_(security),
      on_verified_(std::move(on_verified)) {}

bool Authenticator::Receive(const Message& message) {
  if (message.Is<internal::AuthenticateMessage>()) {
    const absl::Status begun = Begin(message);
    if (!begun.ok()) messenger_.Drop(message, begun.message());
    return true;
  }
  if (!message.Is<internal::AuthenticationStartMessage>() &&
      !message.Is<internal::AuthenticationStepMessage>()) {
    return false;
  }
  const auto attempt = attempts_.find(message.sender.ToString());
  if (attempt == attempts_.end()) {
    messenger_.Drop(message, "no authentication is in progress");
  } else if (const absl::Status status = Continue(message, attempt->second);
             !status.ok()) {
    messenger_.Drop(message, status.message());
    internal::AuthenticationErrorMessage error;
    error.set_error(std::string(status.message()));
    Finish(message.sender, error);
  }
  return true;
}

bool Authenticator::IsAuthenticating(const Sender& scheduler) const {
  return std::ranges::any_of(attempts_, [&scheduler](const auto& entry) {
    return entry.second.scheduler == scheduler;
  });
}

absl::Status Authenticator::Begin(const Message& message) {
  internal::AuthenticateMessage authenticate;
  RETURN_IF_ERROR(message.ParseBody(&authenticate));
  const std::string& peer_ip = message.sender.peer_ip;
  const absl::StatusOr<Sender> scheduler =
      messenger_.policy().Identify(authenticate.pid(), peer_ip);
  if (!scheduler.ok()) return scheduler.status();
  // A driver that starts again has abandoned its last attempt.
  std::erase_if(attempts_, [&scheduler](const auto& entry) {
    return entry.second.scheduler == *scheduler;
  });
  if (attempts_.size() >= kMaxAttempts ||
      std::ranges::count_if(attempts_, [&peer_ip](const auto& entry) {
        return entry.second.scheduler.peer_ip == peer_ip;
      }) >= kMaxAttemptsPerHost) {
    return absl::ResourceExhaustedError(
        "too many authentications are in progress; the driver will try again");
  }
  const std::string key = message.sender.ToString();
  const auto give_up = [this, key](const absl::Status& reason) {
    messenger_.Warn(
        absl::StrCat("cannot authenticate ", key, ": ", reason.message()));
    attempts_.erase(key);
  };
  io::Environment& environment = messenger_.environment();
  Attempt& attempt = attempts_[key];
  attempt = {
      .scheduler = *scheduler,
      .link = std::make_unique<Link>(environment, messenger_.self(),
                                     message.sender.upid,
                                     Link::Callbacks{.on_broken = give_up}),
      .timeout = environment.clock().RunAfter(kAttemptTimeout, [give_up] {
        give_up(absl::DeadlineExceededError("it did not answer in time"));
      })};
  internal::AuthenticationMechanismsMessage mechanisms;
  mechanisms.add_mechanisms(kMechanism);
  attempt.link->Send(mechanisms);
  return absl::OkStatus();
}

absl::Status Authenticator::Continue(const Message& message, Attempt& attempt) {
  const bool starts = message.Is<internal::AuthenticationStartMessage>();
  if (starts != attempt.challenge.empty()) {
    return absl::InvalidArgumentError("the message is out of order");
  }
  internal::AuthenticationStepMessage step;
  if (!starts) {
    RETURN_IF_ERROR(message.ParseBody(&step));
    Conclude(message, attempt, step.data());
    return absl::OkStatus();
  }
  internal::AuthenticationStartMessage start;
  RETURN_IF_ERROR(message.ParseBody(&start));
  if (start.mechanism() != kMechanism) {
    return absl::InvalidArgumentError("the only mechanism is CRAM-MD5");
  }
  attempt.challenge =
      absl::StrCat("<", messenger_.environment().random().Uuid(), "@",
                   messenger_.self().address.ip, ">");
  step.set_data(attempt.challenge);
  attempt.link->Send(step);
  return absl::OkStatus();
}

void Authenticator::Conclude(const Message& message, const Attempt& attempt,
                             absl::string_view answer) {
  // A principal may contain spaces.
  const size_t space = answer.rfind(' ');
  const std::string principal(answer.substr(0, space));
  absl::Status status =
      Verify(principal, space == answer.npos ? "" : answer.substr(space + 1),
             attempt.challenge);
  if (status.ok()) status = on_verified_(attempt.scheduler, principal);
  if (status.ok()) {
    return Finish(message.sender, internal::AuthenticationCompletedMessage());
  }
  messenger_.Warn(absl::StrCat("the scheduler ", attempt.scheduler.ToString(),
                               " failed to authenticate: ", status.message()));
  // An unknown name may be a secret that was given as the principal.
  const bool known = security_.settings().credentials().Has(principal);
  security_.audit().Write({known ? std::optional(principal) : std::nullopt,
                           attempt.scheduler.peer_ip, "AUTHENTICATE",
                           attempt.scheduler.upid.ToString(), 401});
  Finish(message.sender, internal::AuthenticationFailedMessage());
}

absl::Status Authenticator::Verify(const std::string& principal,
                                   absl::string_view digest,
                                   const std::string& challenge) {
  if (!security_.config().credentials) {
    return absl::UnauthenticatedError(
        "the master has no --credentials; add them, or start the driver "
        "without a credential");
  }
  const auth::CredentialStore& store = security_.settings().credentials();
  const std::vector<std::string> secrets = store.ClearSecrets(principal);
  if (secrets.empty() && store.Has(principal)) {
    return absl::UnauthenticatedError(absl::StrCat(
        "CRAM-MD5 cannot be verified with a hashed secret; give the principal "
        "'",
        principal, "' an entry with \"secret\" in --credentials"));
  }
  for (const std::string& secret : secrets) {
    const std::string expected = CramMd5Digest(secret, challenge);
    if (expected.empty()) {
      return absl::UnauthenticatedError("OpenSSL does not provide MD5 here");
    }
    if (crypto::ConstantTimeEquals(expected, digest)) return absl::OkStatus();
  }
  return absl::UnauthenticatedError("the principal or the secret is wrong");
}

void Authenticator::Finish(const Sender& client,
                           const google::protobuf::MessageLite& last) {
  Attempt attempt = std::move(attempts_.extract(client.ToString()).mapped());
  attempt.link->Send(last);
  messenger_.Close(std::move(attempt.link));
}

}  // namespace quorate::v0
