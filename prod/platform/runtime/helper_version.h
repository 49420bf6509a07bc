// --version for the agent's helper programs, which take no other flags. Some of
// them link only the C library.

#ifndef QUORATE_PROD_PLATFORM_RUNTIME_HELPER_VERSION_H_
#define QUORATE_PROD_PLATFORM_RUNTIME_HELPER_VERSION_H_

#include <cstdio>
#include <cstring>

#include "core/base/build/release.h"

namespace quorate::prod {

// Prints the version and returns true if --version is the only argument.
inline bool PrintVersionIfAsked(const char* program, int argc, char** argv) {
  if (argc != 2 || std::strcmp(argv[1], "--version") != 0) return false;
  std::printf("%s (Quorate %s)\n", program, kRelease);
  return true;
}

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_RUNTIME_HELPER_VERSION_H_
