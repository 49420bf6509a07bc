#include "core/definitions/spec/service.h"

#include <algorithm>

#include "core/definitions/spec/id.h"

namespace quorate::marathon {

bool IsSystemPath(const std::string& path) {
  constexpr const char* kSystem[] = {"/dev",
                                     "/proc",
                                     "/sys",
                                     "/run",
                                     "/var/run",
                                     "/lib",
                                     "/usr/src/kernels",
                                     "/usr/share/zoneinfo",
                                     "/etc/localtime",
                                     "/etc/timezone",
                                     "/etc/hostname",
                                     "/etc/machine-id",
                                     "/etc/ssl/certs"};
  return path == "/" || path == "/usr/src" ||
         path.starts_with("/usr/src/linux-") ||
         std::ranges::any_of(
             kSystem, [&](const char* root) { return IsWithin(path, root); });
}

}  // namespace quorate::marathon
