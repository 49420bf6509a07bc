// The routes of an app whose instances have different labels or ports, as in an
// upgrade or beside a canary.
//
// A port, or a pair of a host and a path, leads to the versions that ask for
// it. If several do, the other labels of the oldest one that has servers apply.
// A version that these labels would expose or break gets none of the requests.
// One whose hosts are all silent gets only those that no other can take.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_VERSIONS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_VERSIONS_H_

#include <string>
#include <vector>

#include "core/network/discovery/service.h"
#include "core/network/haproxy/port_options.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/problems.h"
#include "core/network/haproxy/settings.h"

namespace quorate::haproxy {

// A request with the options of the version whose labels apply to it.
struct VersionPort : PortRequest {
  PortOptions options;
};

// What `service` asks of a load balancer with `settings`. The requests point to
// `service`, and several may have the same index. Adds to `problems`.
std::vector<VersionPort> RequestsOf(const std::string& id,
                                    const discovery::Service& service,
                                    const Settings& settings,
                                    Problems& problems);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_VERSIONS_H_
