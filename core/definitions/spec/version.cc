#include "core/definitions/spec/version.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "absl/time/time.h"

namespace quorate::marathon {

using std::chrono::milliseconds;

Version NextVersion(Version previous, io::WallTime now) {
  return std::max<Version>(std::chrono::floor<milliseconds>(now),
                           previous + milliseconds(1));
}

std::string FormatTimestamp(io::WallTime time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                          absl::FromUnixNanos(time.time_since_epoch().count()),
                          absl::UTCTimeZone());
}

std::optional<io::WallTime> ParseTimestamp(absl::string_view text) {
  constexpr int64_t kMaxMillis =
      std::chrono::floor<milliseconds>(io::Duration::max()).count();
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) {
    return std::nullopt;
  }
  const int64_t millis = absl::ToUnixMillis(time);
  if (millis < 0 || millis > kMaxMillis) return std::nullopt;
  return io::WallTime(milliseconds(millis));
}

}  // namespace quorate::marathon
