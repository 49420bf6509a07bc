// A certificate authority for one cluster, on OpenSSL. Keys are EC P-256.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_CERTIFICATES_H_
#define QUORATE_PROD_PLATFORM_SECURITY_CERTIFICATES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/hosts/pki.h"

namespace quorate::prod {

// Both in PEM. The key is not encrypted.
struct Identity {
  std::string certificate;
  std::string key;
};

absl::StatusOr<Identity> MakeAuthority(int days);

// InvalidArgument unless `name` is an IPv4 address or a DNS name.
absl::Status CheckHostName(const std::string& name);

// A certificate for servers and clients that is valid for all `names`, of which
// there is at least one. `unit` says which program it is for.
absl::StatusOr<Identity> MakeHostIdentity(const Identity& authority,
                                          const std::string& unit,
                                          const std::vector<std::string>& names,
                                          int days);

// The key of an ACME account.
struct AccountKey {
  std::string pem;         // An "EC PRIVATE KEY", as lego reads it.
  std::string thumbprint;  // RFC 7638, in base64url.
};
absl::StatusOr<AccountKey> MakeAccountKey();

// Fails unless `pem` begins with a certificate for `name`, and has its key.
absl::Status CheckServerPem(const std::string& pem, const std::string& name);

const hosts::Pki& OpenSslPki();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_CERTIFICATES_H_
