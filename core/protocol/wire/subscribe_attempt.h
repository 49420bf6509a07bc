// The header with which a framework orders its SUBSCRIBE calls.
//
// A call that the framework has given up may reach the master after its
// successor. Without the header it would take the framework's stream away.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_SUBSCRIBE_ATTEMPT_H_
#define QUORATE_CORE_PROTOCOL_WIRE_SUBSCRIBE_ATTEMPT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace quorate::wire {

inline constexpr char kAttemptHeader[] = "Quorate-Attempt";
// A framework that has no id yet repeats its first attempt's value here, and
// gets the id that a lost answer had.
inline constexpr char kFirstAttemptHeader[] = "Quorate-First-Attempt";

struct SubscribeAttempt {
  uint64_t process = 0;  // Random for each run of the framework's program.
  int64_t time = 0;      // On the monotonic clock of that process.

  // No value unless `text` is a result of ToString.
  static std::optional<SubscribeAttempt> Parse(absl::string_view text) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(text, absl::MaxSplits('/', 1));
    SubscribeAttempt attempt;
    if (!absl::SimpleAtoi(parts.first, &attempt.process) ||
        !absl::SimpleAtoi(parts.second, &attempt.time)) {
      return std::nullopt;
    }
    return attempt;
  }

  std::string ToString() const { return absl::StrCat(process, "/", time); }

  // The attempts of different processes have no order.
  bool Precedes(const SubscribeAttempt& other) const {
    return process == other.process && time < other.time;
  }
};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_SUBSCRIBE_ATTEMPT_H_
