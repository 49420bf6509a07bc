// The credentials and the policy with which a process authenticates its links.
//
// A link whose two sides have an Authenticator (Handshake::authenticator) runs
// a SCRAM-SHA-256 exchange in its handshake; see challenge.h. The methods are
// called for each new link, so their answers may change at any time.

#ifndef QUORATE_CORE_PROTOCOL_LINK_AUTHENTICATOR_H_
#define QUORATE_CORE_PROTOCOL_LINK_AUTHENTICATOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/crypto/secret.h"
#include "core/protocol/link/link.h"
#include "io/random.h"

namespace quorate::wire {

// How many secrets of one principal are valid at once, during a rotation.
inline constexpr size_t kMaxVerifiers = 4;
// The fewest PBKDF2 iterations that a dialer accepts. Fewer would help a false
// server to guess the secret.
inline constexpr uint32_t kMinIterations = 4096;

class Authenticator {
 public:
  virtual ~Authenticator() = default;

  // Dialing side: the credential to present, if there is one.
  virtual std::optional<crypto::Credential> Own(Purpose purpose) = 0;

  // Accepting side: whether this process has credentials to check such links
  // against. If it has none, it ignores a credential that is offered.
  virtual bool Checks(Purpose purpose) = 0;
  // Accepting side: the principal's secrets; only the first kMaxVerifiers
  // count. Empty if it is unknown or may not open such a link.
  virtual std::vector<crypto::Verifier> Verifiers(
      Purpose purpose, const std::string& principal) = 0;

  // Both sides: whether to refuse a peer that does not take part in the
  // exchange. A peer that takes part and fails is always refused.
  virtual bool Required(Purpose purpose) = 0;

  // The source of nonces: Environment::random() itself, since a stream that is
  // split from it is predictable.
  virtual io::Random& random() = 0;

  // A secret from which SaltFor derives its salts.
  virtual std::string SaltKey() { return ""; }
  // The salt for a principal that is unknown or has a secret in clear. Without
  // the key, it cannot be told from the random salt of a hashed secret.
  std::string SaltFor(absl::string_view principal) {
    return crypto::HmacSha256(SaltKey(), principal).substr(0, 16);
  }
};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_LINK_AUTHENTICATOR_H_
