// What the load balancer knows about one app or pod.

#ifndef QUORATE_CORE_HAPROXY_SERVICE_H_
#define QUORATE_CORE_HAPROXY_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/network.h"

namespace quorate::haproxy {

// Marathon's health check of one port.
struct HealthCheck {
  std::string protocol;  // As in an app's definition, such as "MESOS_HTTP".
  std::string path;
  int grace_period_seconds = 0;
  int interval_seconds = 0;
  int timeout_seconds = 0;
  int max_failures = 0;
  bool operator==(const HealthCheck&) const = default;
};

struct ServicePort {
  int number = 0;  // The service port. 0 for a pod's endpoint.
  bool tcp = true;
  // The instances that should get traffic. Each has a valid IPv4 address.
  std::set<io::Endpoint> servers;
  std::optional<HealthCheck> check;
  bool operator==(const ServicePort&) const = default;
};

struct Service {
  std::map<std::string, std::string> labels;  // Users' text; not validated.
  std::vector<ServicePort> ports;
  // The time since which the app has had its ports and host names, in any unit.
  // The app with the earlier time wins a conflict.
  int64_t since = 0;
  bool operator==(const Service&) const = default;
};

using Services = std::map<std::string, Service>;  // By app or pod id.

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_SERVICE_H_
