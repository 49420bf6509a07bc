// What a site that redirects to HTTPS does until it has its first certificate.
//
// It answers 503, because its visitors would otherwise log in over plain HTTP.
// Only a route that this load balancer already serves in plain HTTP stays so:
// adding HTTPS must not take a working site down.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_FIRST_CERTIFICATE_H_
#define QUORATE_CORE_NETWORK_HAPROXY_FIRST_CERTIFICATE_H_

#include <set>
#include <string>

#include "core/network/haproxy/config.h"

namespace quorate::haproxy {

// The host names that wait for their first certificate. One of the operator's
// own certificates may cover any name.
std::set<std::string> UncertifiedHosts(const Exposure& exposure,
                                       const Settings& settings);

// Sets Proxy::plain_hosts. `earlier` are the holders of the previous result. A
// route that may not be served in plain HTTP gets the further claim
// "https-only ROUTE" in `built.holders`, which outlasts a restart.
void KeepPlainSites(const Holders& earlier, const Settings& settings,
                    BuiltConfig& built);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_FIRST_CERTIFICATE_H_
