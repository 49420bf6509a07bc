// Marathon's apps, as GET /v2/quorate/services describes them.

#ifndef QUORATE_CORE_NETWORK_DISCOVERY_SERVICES_H_
#define QUORATE_CORE_NETWORK_DISCOVERY_SERVICES_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/url.h"
#include "core/network/discovery/service.h"
#include "core/protocol/client/apps.h"

namespace quorate::json {
class Value;
}

namespace quorate::discovery {

// InvalidArgument if `body` is not such a list.
absl::StatusOr<Services> ParseServices(absl::string_view body);
absl::StatusOr<Services> ParseServices(absl::string_view body,
                                       MarathonInfo& info);

// What ParseServices needs to restore everything that a load balancer reads:
// no instances, and only the labels HAPROXY_*. The text is one line.
std::string EncodeServices(const Services& services);

// 0 unless `value` is a port number.
uint16_t PortOf(int64_t number);
inline uint16_t PortOf(const json::Value& value) {
  return PortOf(value.AsInt());
}
// `check` is a health check of an app's definition.
HealthCheck ParseHealthCheck(const client::HealthCheck& check);
inline HealthCheck ParseHealthCheck(const json::Value& check) {
  return ParseHealthCheck(client::As<client::HealthCheck>(check));
}

}  // namespace quorate::discovery

#endif  // QUORATE_CORE_NETWORK_DISCOVERY_SERVICES_H_
