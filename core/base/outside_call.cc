#include "core/base/outside_call.h"

#include "absl/strings/match.h"

namespace quorate {

bool IsPassingStatus(int http_status) {
  return http_status == 408 || http_status == 425 || http_status == 429 ||
         (http_status >= 500 && http_status != 501 && http_status != 505);
}

bool IsRateLimit(absl::string_view error) {
  return absl::StrContains(error, "toomanyrequests") ||
         absl::StrContains(error, "oo many requests") ||
         absl::StrContains(error, "429 Too Many");
}

// The error also quotes names that users choose, so each text has a space.
bool IsPassingFault(absl::string_view error) {
  for (const char* text :
       {"dial tcp", "connection refused", "connection reset", "broken pipe",
        " timeout", "Timeout exceeded", "timed out", " EOF", "stream error",
        "sent GOAWAY", "HTTP status: 5", "from registry 5", "StatusCode: 5"}) {
    if (absl::StrContains(error, text)) return true;
  }
  return IsRateLimit(error);
}

}  // namespace quorate
