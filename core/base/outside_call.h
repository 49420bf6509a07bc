// The policy for calls to services outside the cluster: registries, webhooks,
// ACME servers and repositories.
//
// 1. Every call has a time limit.
// 2. A passing fault is repeated with back-off.
// 3. A lasting fault is reported at once, and holds up no other call.
// 4. The message has the cause that the service or the network gave.

#ifndef QUORATE_CORE_BASE_OUTSIDE_CALL_H_
#define QUORATE_CORE_BASE_OUTSIDE_CALL_H_

#include <chrono>
#include <optional>

#include "absl/strings/string_view.h"
#include "core/base/backoff.h"

namespace quorate {

// Whether the same request may get another HTTP status a little later.
bool IsPassingStatus(int http_status);

// These four read the error of a program written in Go, such as skopeo.
bool IsPassingFault(absl::string_view error);
bool IsRateLimit(absl::string_view error);
bool IsUntrustedServer(absl::string_view error);
bool IsUnreachableServer(absl::string_view error);

// Whether lego's error is the server's lasting refusal of a request. A failed
// challenge is none, because it depends on DNS and on the load balancers.
bool IsAcmeRefusal(absl::string_view error);

// Whether restic, whose standard error this is, keeps repeating a request that
// the repository refuses. Version 0.18 would go on for 15 minutes.
bool IsResticRefused(absl::string_view errors);

// Counts the attempts of one call that somebody waits for.
class Attempts {
 public:
  static constexpr int kUsual = 5;  // As Docker has.

  explicit Attempts(int limit = kUsual) : left_(limit) {}

  // Returns the pause before the next attempt, or nothing if the call has
  // failed. Programs wait for a rate limit themselves before they report it.
  std::optional<io::Duration> After(absl::string_view error) {
    if (--left_ <= 0 || !IsPassingFault(error) || IsRateLimit(error))
      return std::nullopt;
    return backoff_.Next();
  }

 private:
  int left_;
  Backoff backoff_{std::chrono::seconds(1), std::chrono::seconds(30)};
};

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_OUTSIDE_CALL_H_
