// The version of the v1 API and of the documented behaviour that all programs
// implement. Existing clients compare it.

#ifndef QUORATE_CORE_BASE_VERSION_H_
#define QUORATE_CORE_BASE_VERSION_H_

namespace quorate {

inline constexpr char kVersion[] = "1.12.0";

// These describe the release and not the build, so that builds are
// reproducible.
inline constexpr char kBuildDate[] = "2026-11-21 00:00:00 UTC";
inline constexpr double kBuildTime = 1795219200;
inline constexpr char kBuildUser[] = "quorate";

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_VERSION_H_
