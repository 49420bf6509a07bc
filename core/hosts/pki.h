// Keys and certificates. Production uses X.509 in PEM, on OpenSSL.

#ifndef QUORATE_CORE_HOSTS_PKI_H_
#define QUORATE_CORE_HOSTS_PKI_H_

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::hosts {

// A certificate is valid at once on a host whose clock is this far behind.
inline constexpr io::Duration kBackdating = std::chrono::hours(1);

struct Validity {
  io::WallTime begin;
  io::WallTime end;
};

// The key is not encrypted.
struct CertifiedKey {
  std::string certificate;
  std::string key;
};
using Authority = CertifiedKey;

class Pki {
 public:
  struct Key {
    std::string private_key;
    std::string signing_request;
  };

  virtual ~Pki() = default;

  virtual absl::StatusOr<Authority> NewAuthority(int days) const = 0;
  // For servers and clients, and valid for all `names`, of which there is at
  // least one. `unit` says which program it is for.
  virtual absl::StatusOr<CertifiedKey> NewCertifiedKey(
      const Authority& authority, const std::string& unit,
      const std::vector<std::string>& names, int days) const = 0;

  virtual absl::StatusOr<Key> NewKey() const = 0;
  // Takes only the public key from the request. `names` has at least one
  // address or host name. InvalidArgument if the request cannot be used.
  virtual absl::StatusOr<std::string> Sign(
      const Authority& authority, const std::string& signing_request,
      const std::vector<std::string>& names,
      const Validity& validity) const = 0;
  virtual absl::StatusOr<Validity> ValidityOf(
      const std::string& certificate) const = 0;

  struct Successor {
    Authority authority;
    // With this appended to a certificate from `authority`, a client that
    // trusts only the predecessor accepts that certificate.
    std::string link;
  };
  // The certificate of `current` may be followed by others.
  virtual absl::StatusOr<Successor> NewSuccessor(const Authority& current,
                                                 io::Random& random) const = 0;

  // Encrypts `text` so that only the private key of the request decrypts it.
  virtual absl::StatusOr<std::string> Seal(const std::string& signing_request,
                                           const std::string& text) const = 0;
  virtual absl::StatusOr<std::string> Unseal(
      const std::string& private_key, const std::string& sealed) const = 0;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_PKI_H_
