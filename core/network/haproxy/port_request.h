// Reads the HAPROXY_* labels of marathon-lb, regardless of any one load
// balancer's flags.
//
// Anyone who can create an app chooses its labels. Except for templates, each
// is parsed into a number, a choice from a list, or a string from a small
// alphabet that has no meaning to HAProxy's parser.
//
// A label that cannot be honoured is ignored, unless it may be meant to
// restrict access: then its port is refused. Both are reported.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_PORT_REQUEST_H_
#define QUORATE_CORE_NETWORK_HAPROXY_PORT_REQUEST_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/network/discovery/service.h"
#include "core/network/haproxy/exposure.h"

namespace quorate::haproxy {

// The apps of one HAPROXY_DEPLOYMENT_GROUP share their ports and host names.
struct DeploymentLabels {
  std::string group;       // Empty for an app that stands alone.
  std::string started_at;  // An ISO 8601 time, or empty.
  std::optional<size_t> target_instances;
};

// What the labels ask for one port.
struct PortRequest {
  std::string id;
  size_t index = 0;
  const discovery::Service* service = nullptr;
  std::set<std::string> groups;
  DeploymentLabels deployment;
  // `bind.ip` is empty unless a label sets it.
  Exposure exposure;
  bool needs_tcp = false;  // HAPROXY_n_MODE is tcp.
  bool refused = false;
  std::set<std::string> problems;  // See problems.h.
  // If set, it replaces the servers of `service`; see versions.h.
  std::optional<std::set<io::Endpoint>> servers = std::nullopt;
  // Those of `problems` that only make it ignore a label.
  std::set<std::string> ignored = {};
};

struct AppRequest {
  std::vector<PortRequest> ports;  // The TCP ports that are not disabled.
  std::set<std::string> problems;  // The problems that concern no single port.
};

// The result points to `service`.
AppRequest ReadLabels(const std::string& id, const discovery::Service& service);
// Also adds to `ignored` the problems that only make it ignore a label.
AppRequest ReadLabels(const std::string& id, const discovery::Service& service,
                      std::set<std::string>& ignored);

// Whether a certificate can be ordered for `host`, which is in lower case.
bool IsCertifiable(const std::string& host);

// What a load balancer that allows no templates says about a port with one.
std::string TemplateProblem(const PortRequest& port);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_PORT_REQUEST_H_
