// The path at which the virtual hosts say whether a load balancer can serve.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_HEALTH_PATH_H_
#define QUORATE_CORE_NETWORK_HAPROXY_HEALTH_PATH_H_

#include "absl/strings/string_view.h"

namespace quorate::haproxy {

inline constexpr char kHealthPath[] = "/_quorate/health";

inline bool IsAnswerOfHealthPath(absl::string_view body) {
  return body == "ok" || body == "unfit" || body == "starting";
}

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_HEALTH_PATH_H_
