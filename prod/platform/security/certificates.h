// A certificate authority for one cluster, on OpenSSL. Keys are EC P-256.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_CERTIFICATES_H_
#define QUORATE_PROD_PLATFORM_SECURITY_CERTIFICATES_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/hosts/pki.h"

namespace quorate::prod {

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
