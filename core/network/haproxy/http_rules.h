// The rules of haproxy.cfg that keep a client from misleading the access rules
// or an instance. Each function appends lines to `text`.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_HTTP_RULES_H_
#define QUORATE_CORE_NETWORK_HAPROXY_HTTP_RULES_H_

#include <string>

#include "core/network/haproxy/config.h"

namespace quorate::haproxy {

// Holds after RenderTrust if the client has used TLS, to us or a trusted proxy.
inline constexpr char kUsedTls[] = "{ var(txn.used_tls) -m found }";

inline constexpr char kRoutedPath[] = "req.routed_path";

// On hosts that are routed by path, normalizes the path, and refuses one that
// some servers would still read as belonging to another route. Leaves the path
// in kRoutedPath.
void RenderPathRules(std::string& text);

// Finds the client in X-Forwarded-For: the last address that is no proxy's. A
// trusted proxy may send X-Real-IP instead. In HTTP mode, it precedes the
// following functions.
void RenderClientAddress(const ClientSettings& clients, std::string& text);

// In HTTP mode the list applies to that client, unless it names only trusted
// proxies.
void RenderAllowList(const Exposure& exposure, const ClientSettings& clients,
                     std::string& text);

void RenderTrust(const ClientSettings& clients, std::string& text);

// Writes all forwarding headers but our own entry of X-Forwarded-For. It must
// follow RenderTrust.
void RenderForwarding(const Exposure& exposure, const ClientSettings& clients,
                      std::string& text);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_HTTP_RULES_H_
