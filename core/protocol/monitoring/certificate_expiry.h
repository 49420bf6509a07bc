// Announces the end of a TLS certificate before connections begin to fail.

#ifndef QUORATE_CORE_PROTOCOL_MONITORING_CERTIFICATE_EXPIRY_H_
#define QUORATE_CORE_PROTOCOL_MONITORING_CERTIFICATE_EXPIRY_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/metrics/metrics.h"
#include "io/clock.h"
#include "io/network.h"
#include "io/transport/transport.h"

namespace quorate::monitoring {

inline constexpr io::Duration kExpiryNotice = std::chrono::days(30);
inline constexpr absl::string_view kExpiryRemedy =
    "replace the file, which is read again without a restart";

// A fifth of the certificate's life, or kExpiryNotice if its age is unknown.
io::Duration NoticeOf(const io::CertificateExpiry& expiry);

// Says when the certificate ends, if that is within either notice or past.
std::optional<std::string> ExpiryWarning(
    const std::optional<io::CertificateExpiry>& expiry, io::WallTime now);

// The gauge holds a Unix time, and is absent without a certificate.
inline constexpr char kExpiryGauge[] = "tls/certificate_expiry_time_secs";
std::optional<double> ExpiryGaugeValue(io::Network& network);
// `network` outlives `metrics`.
void AddExpiryGauge(io::Network& network, metrics::Metrics& metrics);

}  // namespace quorate::monitoring

#endif  // QUORATE_CORE_PROTOCOL_MONITORING_CERTIFICATE_EXPIRY_H_
