// Turns TlsOptions and the files that they name into OpenSSL's configuration.

#ifndef QUORATE_PROD_PLATFORM_TLS_CONTEXT_H_
#define QUORATE_PROD_PLATFORM_TLS_CONTEXT_H_

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/budget/memory_budget.h"
#include "io/transport/transport.h"
#include "prod/platform/tls/options.h"

namespace quorate::prod {

template <auto free>
struct OpenSslDeleter {
  template <typename T>
  void operator()(T* object) const {
    free(object);
  }
};
using Ssl = std::unique_ptr<SSL, OpenSslDeleter<SSL_free>>;
using SslContext = std::unique_ptr<SSL_CTX, OpenSslDeleter<SSL_CTX_free>>;

// The reason of the oldest error in OpenSSL's queue, which it empties.
std::string TakeOpenSslError();

// In the form of RFC 2253.
std::string SubjectOf(const X509* certificate);

class TlsContext {
 public:
  explicit TlsContext(TlsOptions options);

  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  // Reads the files. InvalidArgument names the setting that is wrong, and
  // leaves the previous configuration in use.
  absl::Status Load();

  // Writes TlsOptions::published_certificate, if that is set.
  absl::Status Publish();

  // A session with the current files; it loads them first if they have changed.
  absl::StatusOr<Ssl> NewSession();

  // See io::SecureNetwork::FirstExpiry. Call Load first.
  std::optional<io::CertificateExpiry> FirstExpiry();

  const TlsOptions& options() const { return options_; }

  // The most that a client can make OpenSSL allocate for one handshake.
  static constexpr size_t kHandshakeBytes = 192 << 10;
  static constexpr size_t kMaxHandshakes = 4096;
  // For the unfinished handshakes of accepted connections.
  const std::shared_ptr<MemoryBudget>& handshakes() const {
    return handshakes_;
  }

 private:
  std::string FileVersions() const;
  void Refresh();

  const TlsOptions options_;
  const std::shared_ptr<MemoryBudget> handshakes_ =
      std::make_shared<MemoryBudget>(kMaxHandshakes * kHandshakeBytes);
  SslContext context_;
  std::optional<io::CertificateExpiry> expiry_;
  std::string versions_;  // Of the files at the last Load, good or bad.
  // In PEM. An executor may be in a handshake with the previous certificate.
  std::string certificate_, previous_certificate_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_TLS_CONTEXT_H_
