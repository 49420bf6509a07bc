// Marathon's /v2/quorate/services, from which the bridges learn what serves.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_SERVICES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_SERVICES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/apps.h"
#include "core/protocol/client/decode.h"

namespace quorate::client {

struct ServiceEndpoint {
  std::string ip;
  int64_t port = 0;
  std::string state;  // "serving", "starting", ...
  std::string task_id = {};
  bool restarting = false;  // It may be tried while Marathon is away.

  void Read(const Field& in);
};

struct ServicePort {
  int64_t number = 0;
  std::string protocol;
  std::optional<HealthCheck> check;
  std::vector<ServiceEndpoint> endpoints;

  void Read(const Field& in);
};

struct BoundPort {
  std::string name;
  std::vector<std::string> protocols;
  int64_t host_port = 0;
  int64_t container_port = 0;

  void Read(const Field& in);
};

struct ServiceInstance {
  std::string task_id;
  std::string state;
  std::string agent_ip;
  std::string container_ip;
  bool bridged = false;
  bool listed = false;  // It has DNS records whatever its state.
  std::vector<BoundPort> ports;

  void Read(const Field& in);
};

struct Routes {
  std::map<std::string, std::string> labels;
  std::vector<ServicePort> ports;
  bool in_doubt = false;  // See discovery::Service.

  void Read(const Field& in);
};

struct ServedApp {
  std::string id;
  int64_t claims_since = 0;
  std::map<std::string, int64_t> contested_claims;
  Routes routes;
  std::vector<Routes> versions;
  std::vector<ServiceInstance> instances;  // Only on request.
  std::string deploying = {};  // The version, until its routes are confirmed.
  bool gets_every_client = false;

  void Read(const Field& in);
};

struct ServiceList {
  static constexpr char kSubject[] = "Marathon's list of services";

  std::vector<ServedApp> services;
  std::string framework_name;
  std::string marathon_ip;
  std::string master;
  std::vector<std::string> agents;             // Each is "ip:port".
  std::map<std::string, std::string> servers;  // IP addresses, by name.
  int64_t barrier = 0;
  std::string certificates;  // The SHA-256 of the CertificateBundle, if any.
  std::string floating_address;
  std::vector<std::string> floating_peers;

  void Read(const Field& in);
};

// An event of /v2/events.
struct Event {
  // Empty unless it is about one app or pod.
  std::string app_id;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_SERVICES_H_
