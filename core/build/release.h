// Quorate's own version. It is separate from kVersion, the version of Mesos
// that the programs report to existing clients.
//
// The packages take their version from the programs, so this is the only place
// that a release changes. Include it from .cc files only.

#ifndef QUORATE_CORE_BUILD_RELEASE_H_
#define QUORATE_CORE_BUILD_RELEASE_H_

namespace quorate {

// Version 1 is commit fceb72f, and version 2 is commit 04fff84. Neither reports
// its number, and the packages of version 2 are numbered 1.12.0.
inline constexpr char kRelease[] = "4.0.0";

}  // namespace quorate

#endif  // QUORATE_CORE_BUILD_RELEASE_H_
