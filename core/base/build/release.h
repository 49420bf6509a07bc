// Quorate's own version, and the releases that it works with. It is separate
// from kVersion, the version of Mesos that the programs report to existing
// clients.
//
// The packages take their version from the programs. Include this header from
// .cc files only.

#ifndef QUORATE_CORE_BASE_BUILD_RELEASE_H_
#define QUORATE_CORE_BASE_BUILD_RELEASE_H_

#include <cstdio>
#include <optional>
#include <string>
#include <utility>

namespace quorate {

inline constexpr char kRelease[] = "4.0.0";

// A release runs beside the previous one, for a rolling upgrade, and beside no
// older one. It still opens the stored data of every release.
inline constexpr char kPreviousRelease[] = "3.5";

// Whether `release`, such as "3.4.1", is older than kPreviousRelease. It is
// false for an empty or malformed text, because the original Mesos and Marathon
// report no release.
inline bool IsReleaseTooOld(const std::string& release) {
  const auto parse = [](const char* text) {
    std::pair<int, int> number;
    return std::sscanf(text, "%4d.%4d", &number.first, &number.second) == 2
               ? std::optional(number)
               : std::nullopt;
  };
  const std::optional<std::pair<int, int>> reported = parse(release.c_str());
  return reported && reported < parse(kPreviousRelease);
}

// The remedy for a release that is too old, as a sentence.
inline std::string UpgradePathAdvice() {
  return std::string("Upgrade every host to Quorate ") + kPreviousRelease +
         " first, or stop Quorate on all hosts, install " + kRelease +
         " and start it again.";
}

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_BUILD_RELEASE_H_
