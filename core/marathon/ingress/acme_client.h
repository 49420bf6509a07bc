// A client of an ACME server (RFC 8555). Production runs lego.

#ifndef QUORATE_CORE_MARATHON_INGRESS_ACME_CLIENT_H_
#define QUORATE_CORE_MARATHON_INGRESS_ACME_CLIENT_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/security/auth/cipher.h"
#include "io/clock.h"
#include "io/job.h"

namespace quorate::marathon {

// The cluster's one account.
struct AcmeAccount {
  std::string key;
  std::string thumbprint;  // RFC 7638, in base64url.
};

// What the administrator has chosen. There is no default server.
struct AcmeSettings {
  std::string server;  // The directory's URL. Empty while ordering is off.
  std::string email;
  std::string server_ca;  // PEM. Empty for the system's authorities.
  // The "host:port" at which challenges are tested. Empty for port 80 of the
  // certificate's name.
  std::string check_address;

  // Each is "*.DOMAIN", and serves the names directly below DOMAIN.
  std::vector<std::string> wildcards = {};
  // How lego answers the DNS challenges of the wildcards.
  std::string dns_provider = {};
  std::map<std::string, std::string> dns_variables = {};
  std::string dns_resolver = {};  // "host:port". Empty for the system's.
  bool dns_unchecked = false;  // The zone's name servers are not asked first.
};

struct IssuedCertificate {
  std::string pem;  // The chain, followed by the key.
  io::WallTime begin;
  io::WallTime end;
};

// Some proxies refuse a request without this header.
inline constexpr char kChallengeUserAgent[] =
    "Mozilla/5.0 (compatible; Quorate challenge check)";

struct FetchedChallenge {
  int status = 0;
  std::string location;
  std::string body;
};

class AcmeClient {
 public:
  using OnFetched = std::function<void(absl::StatusOr<FetchedChallenge>)>;
  using OnOrdered = std::function<void(absl::StatusOr<IssuedCertificate>)>;

  virtual ~AcmeClient() = default;

  // Makes a key, without contacting a server.
  virtual absl::StatusOr<AcmeAccount> NewAccount() = 0;

  // Registers the account if necessary, and orders a certificate with a new
  // key. The load balancers answer the HTTP challenge, unless `name` is one of
  // the wildcards.
  virtual std::unique_ptr<io::Job> Order(const AcmeSettings& settings,
                                         const AcmeAccount& account,
                                         const std::string& name,
                                         OnOrdered done) = 0;

  // Gets the https:// `url` as the server would when it follows a redirect of a
  // challenge: with any certificate. It follows no redirect itself. Returns
  // null if this client cannot.
  virtual std::unique_ptr<io::Job> FetchOverTls(const std::string& /*url*/,
                                                const OnFetched& /*done*/) {
    return nullptr;
  }
};

// What one Marathon process needs to obtain and store certificates.
struct AcmeBackend {
  std::unique_ptr<AcmeClient> client;
  std::unique_ptr<const auth::Cipher> cipher;
  // Returns at least one key. The first encrypts, and all decrypt.
  std::function<absl::StatusOr<std::vector<std::string>>()> read_keys;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_ACME_CLIENT_H_
