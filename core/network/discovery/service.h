// What the load balancer and the name server know about one app or pod.

#ifndef QUORATE_CORE_NETWORK_DISCOVERY_SERVICE_H_
#define QUORATE_CORE_NETWORK_DISCOVERY_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/network.h"

namespace quorate::discovery {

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
  // These become servers if Marathon is not there to announce their return.
  std::set<io::Endpoint> restarting = {};
  bool operator==(const ServicePort&) const = default;
};

struct InstancePort {
  std::string name;                    // Users' text; may be empty.
  std::vector<std::string> protocols;  // "tcp", "udp"; not validated.
  uint16_t host_port = 0;              // 0 if there is none.
  uint16_t container_port = 0;
  bool operator==(const InstancePort&) const = default;
};

// An instance that should get traffic. Its addresses are valid IPv4 addresses.
struct ServingInstance {
  std::string task_id;
  std::string agent_ip;
  std::string container_ip;  // Empty on the host's network.
  bool bridged = false;      // Only its own agent can reach `container_ip`.
  std::vector<InstancePort> ports;
  bool operator==(const ServingInstance&) const = default;
};

// The claim to an app's DNS names. haproxy::ClaimsOf lists the others.
inline constexpr char kNameClaim[] = "name";

struct Service {
  std::map<std::string, std::string> labels;  // Users' text; not validated.
  std::vector<ServicePort> ports;
  // The time since which the app has had its ports and host names, in any unit.
  // The app with the earlier time wins a conflict.
  int64_t since = 0;
  std::vector<ServingInstance> instances = {};  // Only on request.
  // If this is not empty, it replaces `since`: it has the time of each claim
  // that another app had first, and all other claims have the time 0.
  std::map<std::string, int64_t> contested_claims = {};

  int64_t SinceOf(const std::string& claim) const {
    if (contested_claims.empty()) return since;
    const auto it = contested_claims.find(claim);
    return it == contested_claims.end() ? 0 : it->second;
  }
  // Empty unless the instances differ in their routes, as in an upgrade. Then
  // it has the labels and the ports of each version, the oldest first.
  std::vector<Service> versions = {};
  // The withdrawn instances that still run.
  std::set<std::string> stopping_task_ids = {};
  // The version, if a deployment waits to hear that it is served.
  std::string deploying = {};
  bool gets_every_client = false;  // See marathon::ServicePolicies.
  // Set for one of `versions` if its servers are all on hosts that are silent.
  bool in_doubt = false;
  bool operator==(const Service&) const = default;
};

using Services = std::map<std::string, Service>;  // By app or pod id.

// What Marathon reports about itself. A field that it leaves out is empty.
struct MarathonInfo {
  std::string framework_name;
  std::string ip;       // Of the leading Marathon.
  io::Endpoint master;  // The leading master.
  // The services are no older than this barrier; see marathon::NameServers.
  int64_t barrier = 0;
  std::set<io::Endpoint> agents = {};  // Only together with the instances.
  // Likewise: the IP addresses of "master0", "master1", ... and of frameworks,
  // whose names are not validated.
  std::map<std::string, std::string> servers = {};
  std::string certificates = {};  // The hash of the bundle, if there is one.
  // Both are empty without a floating address. The peers are the load balancers
  // that have reported to this leader.
  std::string floating_address = {};
  std::set<std::string> floating_peers = {};
  bool operator==(const MarathonInfo&) const = default;
};

}  // namespace quorate::discovery

#endif  // QUORATE_CORE_NETWORK_DISCOVERY_SERVICE_H_
