#include "core/protocol/link/challenge.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/link/authenticator.h"
#include "core/protocol/link/handshake.pb.h"
#include "io/status_macros.h"

namespace quorate::wire {
namespace {

constexpr size_t kKeyBytes = 32;

// A frame that does not parse counts as one without fields.
AuthenticationFrame Parse(absl::string_view payload) {
  AuthenticationFrame frame;
  if (!frame.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    frame.Clear();
  }
  return frame;
}

// Both have kKeyBytes.
std::string Xor(std::string a, absl::string_view b) {
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

const char* CredentialFlag(Purpose purpose) {
  return purpose == Purpose::kLog ? "--replica_credential" : "--credential";
}

}  // namespace

std::string EncodeRefusal(absl::string_view reason) {
  AuthenticationFrame frame;
  frame.set_refusal(std::string(reason));
  return frame.SerializeAsString();
}

absl::Status CheckNotRefused(absl::string_view payload) {
  const AuthenticationFrame frame = Parse(payload);
  if (!frame.has_refusal()) return absl::OkStatus();
  return absl::UnauthenticatedError(
      absl::StrCat("the peer refused the link: ", frame.refusal()));
}

Challenge::Challenge(Authenticator* authenticator, Purpose purpose,
                     std::string channel_binding)
    : authenticator_(authenticator),
      purpose_(purpose),
      transcript_(std::move(channel_binding)) {}

std::string Challenge::Offer(std::string handshake) {
  if (authenticator_ != nullptr) credential_ = authenticator_->Own(purpose_);
  if (!credential_) return handshake;
  claimed_principal_ = credential_->principal;
  AuthenticationFrame frame;
  frame.set_principal(claimed_principal_);
  frame.set_nonce(NewNonce());
  frame.AppendToString(&handshake);
  AddToTranscript(handshake);
  return handshake;
}

absl::StatusOr<std::string> Challenge::Answer(absl::string_view offer,
                                              std::string handshake) {
  const AuthenticationFrame offered = Parse(offer);
  if (!offered.has_nonce() || authenticator_ == nullptr ||
      !authenticator_->Checks(purpose_)) {
    if (Required()) {
      return absl::UnauthenticatedError(
          absl::StrCat("authentication is required; give the connecting "
                       "program a valid ",
                       CredentialFlag(purpose_)));
    }
    step_ = Step::kDone;
    return handshake;
  }
  claimed_principal_ = offered.principal();
  verifiers_ = authenticator_->Verifiers(purpose_, claimed_principal_);
  if (verifiers_.size() > kMaxVerifiers) verifiers_.resize(kMaxVerifiers);
  if (verifiers_.empty()) {
    // This matches no proof, so an unknown principal fails at the same step as
    // a wrong secret.
    verifiers_.push_back({.salt = authenticator_->SaltFor(claimed_principal_)});
  }
  AuthenticationFrame frame;
  frame.set_nonce(NewNonce());
  for (const crypto::Verifier& verifier : verifiers_) {
    AuthenticationFrame::Salt* salt = frame.add_salts();
    salt->set_salt(verifier.salt);
    salt->set_iterations(verifier.iterations);
  }
  frame.AppendToString(&handshake);
  AddToTranscript(offer);
  AddToTranscript(handshake);
  step_ = Step::kAwaitProofs;
  return handshake;
}

absl::StatusOr<std::string> Challenge::OnFrame(absl::string_view payload) {
  if (step_ == Step::kAwaitAnswer) return OnAnswer(payload);
  if (step_ == Step::kAwaitProofs) return OnProofs(payload);
  RETURN_IF_ERROR(OnSignature(payload));
  return "";
}

absl::StatusOr<std::string> Challenge::OnAnswer(absl::string_view payload) {
  const AuthenticationFrame answer = Parse(payload);
  if (!credential_ || !answer.has_nonce()) {
    if (Required()) {
      return absl::UnauthenticatedError(
          "the peer does not authenticate itself; give it the credentials of "
          "this cluster");
    }
    step_ = Step::kDone;
    return "";
  }
  AddToTranscript(payload);
  AuthenticationFrame frame;
  for (const AuthenticationFrame::Salt& salt : answer.salts()) {
    if (keys_.size() == kMaxVerifiers || salt.iterations() < kMinIterations ||
        salt.iterations() > crypto::kMaxIterations) {
      return absl::UnauthenticatedError(absl::StrCat(
          "the peer's challenge is out of bounds; it may have ", kMaxVerifiers,
          " secrets for a principal, each hashed with ", kMinIterations, " to ",
          crypto::kMaxIterations, " iterations"));
    }
    const crypto::Keys& keys = keys_.emplace_back(crypto::DeriveKeys(
        credential_->secret, salt.salt(), salt.iterations()));
    frame.add_proofs(
        Xor(crypto::HmacSha256(keys.stored_key, transcript_), keys.client_key));
  }
  if (keys_.empty()) {
    return absl::UnauthenticatedError("the peer's challenge has no salt");
  }
  step_ = Step::kAwaitSignature;
  return frame.SerializeAsString();
}

absl::StatusOr<std::string> Challenge::OnProofs(absl::string_view payload) {
  const AuthenticationFrame proven = Parse(payload);
  size_t index = 0;
  for (const std::string& proof : proven.proofs()) {
    if (index == verifiers_.size() || proof.size() != kKeyBytes) break;
    const crypto::Verifier& verifier = verifiers_[index++];
    const std::string client_key =
        Xor(crypto::HmacSha256(verifier.stored_key, transcript_), proof);
    if (crypto::ConstantTimeEquals(crypto::Sha256(client_key),
                                   verifier.stored_key)) {
      Succeed(client_key);
      AuthenticationFrame frame;
      frame.set_signature(crypto::HmacSha256(verifier.server_key, transcript_));
      return frame.SerializeAsString();
    }
  }
  return absl::UnauthenticatedError(
      absl::StrCat("unknown principal '",
                   absl::Utf8SafeCHexEscape(claimed_principal_.substr(0, 255)),
                   "' or wrong secret; check the connecting program's ",
                   CredentialFlag(purpose_)));
}

absl::Status Challenge::OnSignature(absl::string_view payload) {
  const AuthenticationFrame frame = Parse(payload);
  for (const crypto::Keys& keys : keys_) {
    if (crypto::ConstantTimeEquals(
            frame.signature(),
            crypto::HmacSha256(keys.server_key, transcript_))) {
      Succeed(keys.client_key);
      return absl::OkStatus();
    }
  }
  return absl::UnauthenticatedError(
      "the peer could not prove that it knows this cluster's credentials");
}

bool Challenge::Required() const {
  return authenticator_ != nullptr && authenticator_->Required(purpose_);
}

std::string Challenge::NewNonce() const {
  std::string nonce = authenticator_->random().UuidBytes();
  return nonce.append(authenticator_->random().UuidBytes());
}

void Challenge::AddToTranscript(absl::string_view payload) {
  transcript_ = crypto::HmacSha256(crypto::Sha256(transcript_), payload);
}

void Challenge::Succeed(absl::string_view client_key) {
  step_ = Step::kDone;
  principal_ = claimed_principal_;
  session_key_ = crypto::HmacSha256(client_key, transcript_);
}

FrameSigner::FrameSigner(absl::string_view session_key, bool from_dialer)
    : key_(crypto::HmacSha256(session_key,
                              from_dialer ? "dialer" : "acceptor")) {}

std::string FrameSigner::Sign(absl::string_view payload) {
  return absl::StrCat(payload, NextTag(payload));
}

bool FrameSigner::Verify(absl::string_view* payload) {
  if (payload->size() < kTagBytes) return false;
  const absl::string_view tag = payload->substr(payload->size() - kTagBytes);
  payload->remove_suffix(kTagBytes);
  return crypto::ConstantTimeEquals(tag, NextTag(*payload));
}

// The sequence number goes into the key, which saves a copy of the payload.
std::string FrameSigner::NextTag(absl::string_view payload) {
  return crypto::HmacSha256(absl::StrCat(key_, sequence_++), payload)
      .substr(0, kTagBytes);
}

}  // namespace quorate::wire
