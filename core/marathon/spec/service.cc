#include "core/marathon/spec/service.h"

#include <algorithm>

#include "core/marathon/spec/id.h"

namespace quorate::marathon {

bool IsSystemPath(const std::string& path) {
  constexpr const char* kSystem[] = {
      "/dev",           "/proc",         "/sys",          "/run",
      "/var/run",       "/lib",          "/usr/src",      "/usr/share/zoneinfo",
      "/etc/localtime", "/etc/timezone", "/etc/hostname", "/etc/machine-id",
      "/etc/ssl/certs"};
  return path == "/" || std::ranges::any_of(kSystem, [&](const char* root) {
           return IsWithin(path, root);
         });
}

}  // namespace quorate::marathon
