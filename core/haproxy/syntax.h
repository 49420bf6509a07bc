// What the configuration file and the runtime commands must spell alike.

#ifndef QUORATE_CORE_HAPROXY_SYNTAX_H_
#define QUORATE_CORE_HAPROXY_SYNTAX_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "io/network.h"

namespace quorate::haproxy {

inline std::string ServerName(const io::Endpoint& server) {
  return absl::StrCat(server.ip, "_", server.port);
}

// The name, address and options of a server. HAProxy's own TCP check notices a
// dead machine within seconds; Marathon may need more than a minute.
inline std::string ServerDefinition(const io::Endpoint& server) {
  return absl::StrCat(ServerName(server), " ", server.ToString(),
                      " check inter 2s fall 3 rise 1");
}

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_SYNTAX_H_
