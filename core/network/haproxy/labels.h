// Applies one load balancer's flags to what the labels of a port ask for.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_LABELS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_LABELS_H_

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "core/network/discovery/service.h"
#include "core/network/discovery/services.h"
#include "core/network/haproxy/exposure.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/settings.h"

namespace quorate::haproxy {

// Returns false if the port is for other load balancers. Otherwise fills in its
// address, and refuses it if it needs something that the flags do not allow.
bool ApplySettings(const Settings& settings, PortRequest& port);

// No value if the port is in another group, is disabled, or is not TCP.
// InvalidArgument if the port is refused.
absl::StatusOr<std::optional<Exposure>> ExposureOf(
    const discovery::Service& service, size_t port_index,
    const Settings& settings);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_LABELS_H_
