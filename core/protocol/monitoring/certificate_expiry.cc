#include "core/protocol/monitoring/certificate_expiry.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

namespace quorate::monitoring {

io::Duration NoticeOf(const io::CertificateExpiry& expiry) {
  // `mesos security` dates its certificates back to the year 2000.
  const bool has_age = expiry.begin > io::WallTime(std::chrono::years(31)) &&
                       expiry.begin < expiry.time;
  return has_age ? (expiry.time - expiry.begin) / 5 : kExpiryNotice;
}

std::optional<std::string> ExpiryWarning(
    const std::optional<io::CertificateExpiry>& expiry, io::WallTime now) {
  if (!expiry ||
      expiry->time - now > std::max(kExpiryNotice, NoticeOf(*expiry)))
    return std::nullopt;
  const std::string date = absl::FormatTime(
      "%Y-%m-%d %H:%M:%S UTC",
      absl::FromUnixNanos(expiry->time.time_since_epoch().count()),
      absl::UTCTimeZone());
  return absl::StrCat(
      expiry->certificate,
      expiry->time <= now
          ? absl::StrCat(" has expired at ", date, ", so new connections fail")
          : absl::StrCat(" expires at ", date,
                         ", after which new connections will fail"));
}

std::optional<double> ExpiryGaugeValue(io::Network& network) {
  const auto expiry = io::FirstExpiryOf(network);
  if (!expiry) return std::nullopt;
  return std::chrono::duration<double>(expiry->time.time_since_epoch()).count();
}

void AddExpiryGauge(io::Network& network, metrics::Metrics& metrics) {
  metrics.AddFamily(kExpiryGauge, metrics::Kind::kGauge,
                    "Unix time at which this process's TLS certificate, or an "
                    "authority above it, expires; absent without TLS.",
                    [&network](const metrics::Metrics::Emit& emit) {
                      if (const auto time = ExpiryGaugeValue(network)) {
                        emit({}, *time);
                      }
                    });
}

}  // namespace quorate::monitoring
