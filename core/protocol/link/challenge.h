// Mutual authentication of a link, without I/O. It is the computation of
// SCRAM-SHA-256 (RFC 5802) in the frames of our handshake:
//
//   dialer:   handshake, principal, nonce
//   acceptor: handshake, nonce, a salt for each secret of the principal
//   dialer:   a proof for each salt
//   acceptor: its signature, or a refusal
//
// Proofs and signature cover both handshakes and the TLS session, so they
// cannot be replayed or relayed. The acceptor needs only the hashed secret. If
// a side omits its nonce, the link is anonymous after the second frame.

#ifndef QUORATE_CORE_PROTOCOL_LINK_CHALLENGE_H_
#define QUORATE_CORE_PROTOCOL_LINK_CHALLENGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/crypto/secret.h"
#include "core/protocol/link/link.h"

namespace quorate::wire {

// Returns the frame that gives a dialer the reason for its rejection.
std::string EncodeRefusal(absl::string_view reason);
// Unauthenticated if `payload` is a frame from EncodeRefusal.
absl::Status CheckNotRefused(absl::string_view payload);

// One side of the exchange. Every error is Unauthenticated and final.
class Challenge {
 public:
  // `authenticator` may be null.
  Challenge(Authenticator* authenticator, Purpose purpose,
            std::string channel_binding);

  // The first frame of the dialer, and that of the acceptor. `handshake` is
  // this side's encoded handshake.
  std::string Offer(std::string handshake);
  absl::StatusOr<std::string> Answer(absl::string_view offer,
                                     std::string handshake);

  // Takes each further frame until done(). Returns the reply, or "" if there is
  // none.
  absl::StatusOr<std::string> OnFrame(absl::string_view payload);

  bool done() const { return step_ == Step::kDone; }
  // When done, both are empty for an anonymous link.
  const std::string& principal() const { return principal_; }
  const std::string& session_key() const { return session_key_; }

 private:
  enum class Step { kAwaitAnswer, kAwaitProofs, kAwaitSignature, kDone };

  absl::StatusOr<std::string> OnAnswer(absl::string_view payload);
  absl::StatusOr<std::string> OnProofs(absl::string_view payload);
  absl::Status OnSignature(absl::string_view payload);
  bool Required() const;
  std::string NewNonce() const;
  void AddToTranscript(absl::string_view payload);
  void Succeed(absl::string_view client_key);

  Authenticator* const authenticator_;
  const Purpose purpose_;
  Step step_ = Step::kAwaitAnswer;
  std::string transcript_;                        // A hash chain.
  std::optional<crypto::Credential> credential_;  // Only the dialer has one.
  std::vector<crypto::Keys> keys_;                // Only the dialer has these.
  std::vector<crypto::Verifier> verifiers_;  // Only the acceptor has these.
  std::string claimed_principal_;
  std::string principal_;
  std::string session_key_;
};

// Signs the frames of one direction of an authenticated link without TLS, so
// that a host that relays the handshake cannot take the link over afterwards.
class FrameSigner {
 public:
  static constexpr size_t kTagBytes = 16;

  FrameSigner(absl::string_view session_key, bool from_dialer);

  // The payload with its tag.
  std::string Sign(absl::string_view payload);
  // Removes the tag. False unless this is the next frame that was signed.
  bool Verify(absl::string_view* payload);

 private:
  std::string NextTag(absl::string_view payload);

  const std::string key_;
  uint64_t sequence_ = 0;
};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_LINK_CHALLENGE_H_
