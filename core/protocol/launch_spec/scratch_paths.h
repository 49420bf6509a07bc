// The VOLUMEs of an image that hold no data.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_SCRATCH_PATHS_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_SCRATCH_PATHS_H_

#include <string>

#include "absl/strings/match.h"

namespace quorate::launch_spec {

// Whether the Filesystem Hierarchy Standard reserves the normalized `path` for
// files that a program can do without.
inline bool IsScratchPath(const std::string& path) {
  for (const char* root : {"/dev/", "/run/", "/sys/", "/tmp/", "/var/cache/",
                           "/var/log/", "/var/run/", "/var/tmp/"}) {
    if (absl::StartsWith(path + "/", root)) return true;
  }
  return path == "/";
}

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_SCRATCH_PATHS_H_
