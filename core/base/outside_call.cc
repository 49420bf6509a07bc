#include "core/base/outside_call.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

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

bool IsUntrustedServer(absl::string_view error) {
  return absl::StrContains(error, "x509:") ||
         absl::StrContains(error, "HTTP response to HTTPS client");
}

bool IsUnreachableServer(absl::string_view error) {
  return absl::StrContains(error, "connection refused") ||
         absl::StrContains(error, "no such host") ||
         absl::StrContains(error, "i/o timeout") ||
         absl::StrContains(error, "no route to host") ||
         absl::StrContains(error, "network is unreachable");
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

// Only the error of a request names a method.
bool IsAcmeRefusal(absl::string_view error) {
  for (const char* text : {"badNonce", "orderNotReady", "must be pending"}) {
    if (absl::StrContains(error, text)) return false;
  }
  for (const int status : {400, 401, 403}) {
    for (const char* method : {"GET", "HEAD", "POST"}) {
      if (absl::StrContains(
              error, absl::StrCat("acme: error: ", status, " :: ", method)))
        return true;
    }
  }
  return false;
}

// A store's own message, as for a wrong key, replaces the HTTP status.
bool IsResticRefused(absl::string_view errors) {
  int refusals = 0;
  for (const absl::string_view line : absl::StrSplit(errors, '\n')) {
    const size_t at = line.find("retrying after");
    for (const char* text :
         {"Bad Request", "Unauthorized", "Forbidden", "Access Denied",
          "signature we calculated", "Key Id you provided", "provided token",
          "Bucket name", "x509: "}) {
      if (line.find(text, at) == line.npos) continue;
      ++refusals;
      break;
    }
  }
  return refusals >= 3;
}

}  // namespace quorate
