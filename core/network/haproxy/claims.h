// Decides which app gets a port, or a pair of a host and a path, that several
// apps ask for. Each such claim is decided by itself, so an app that loses one
// is still served through its others.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_CLAIMS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_CLAIMS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/network/haproxy/exposure.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/problems.h"
#include "core/network/haproxy/settings.h"

namespace quorate::haproxy {

// "port 10000", "shop.example.com/" or "shop.example.com/api".
std::set<std::string> ClaimsOf(const Exposure& exposure);

// By claim, the id of the app that has it, or the ids of a deployment group.
using Holders = std::map<std::string, std::set<std::string>>;

// One port of an app, or of all apps of a deployment group.
struct Grant {
  // The oldest app comes first, and its labels apply. None is refused.
  std::vector<const PortRequest*> members;
  Exposure exposure;  // The exposure without the claims that the app has lost.
};

// A claim stays with its holder for as long as that app asks for it, even while
// the port is refused. A free claim goes to the app with the earliest
// Service::SinceOf, and then the lowest id. Updates `holders`, and adds the
// lost claims to `problems`.
std::vector<Grant> GrantClaims(const std::vector<const PortRequest*>& ports,
                               const Settings& settings, Holders& holders,
                               Problems& problems);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_CLAIMS_H_
