// Marathon's apps, as GET /v2/quorate/services describes them.

#ifndef QUORATE_CORE_HAPROXY_SERVICES_H_
#define QUORATE_CORE_HAPROXY_SERVICES_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/http/url.h"
#include "io/network.h"

namespace quorate::haproxy {

struct ServicePort {
  int number = 0;
  bool tcp = true;
  // The instances that should get traffic. Each has a valid IPv4 address.
  std::set<io::Endpoint> servers;
  bool operator==(const ServicePort&) const = default;
};

struct Service {
  std::map<std::string, std::string> labels;  // Users' text; not validated.
  std::vector<ServicePort> ports;
  bool operator==(const Service&) const = default;
};

using Services = std::map<std::string, Service>;  // By app id.

// InvalidArgument if `body` is not such a list.
absl::StatusOr<Services> ParseServices(absl::string_view body);

using http::IsIpv4Address;

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_SERVICES_H_
