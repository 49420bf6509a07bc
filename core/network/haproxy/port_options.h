// How requests pass to the instances of a port. Unlike an Exposure, these
// labels play no part in the claims of apps.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_PORT_OPTIONS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_PORT_OPTIONS_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/network/haproxy/port_request.h"

namespace quorate::haproxy {

struct PortOptions {
  // Maps a lower-case name to printable ASCII. An empty value removes it.
  using Headers = std::map<std::string, std::string>;

  uint32_t timeout_seconds = 0;  // 0 selects the default.
  bool h2c = false;
  std::string proxy_protocol;                // "v1", "v2" or empty.
  std::map<std::string, std::string> users;  // The values are crypt(3) hashes.
  Headers request_headers;
  Headers response_headers;
  // Service::gets_every_client, for a port in TCP mode without templates.
  bool gets_every_client = false;

  bool needs_http() const {
    return h2c || !users.empty() || !request_headers.empty() ||
           !response_headers.empty();
  }

  // True if instances that ask for these options are as protected under
  // `applied`, and understand what they receive.
  bool WorksUnder(const PortOptions& applied) const {
    return h2c == applied.h2c && proxy_protocol == applied.proxy_protocol &&
           (users.empty() || users == applied.users) &&
           (request_headers.empty() ||
            request_headers == applied.request_headers);
  }

  bool operator==(const PortOptions&) const = default;
};

// `port` comes from ReadLabels, which has reported the invalid values.
PortOptions OptionsOf(PortRequest port);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_PORT_OPTIONS_H_
