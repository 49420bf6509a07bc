// What the configuration file and the runtime commands must spell alike.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_SYNTAX_H_
#define QUORATE_CORE_NETWORK_HAPROXY_SYNTAX_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "core/network/haproxy/port_options.h"
#include "io/network.h"

namespace quorate::haproxy {

// The sections of all apps precede this one.
inline constexpr char kSuccessorSection[] = "\nbackend successor\n";
// No app has this name, which lacks an underscore.
inline constexpr char kHooksBackend[] = "hooks";

template <typename... Words>
void Line(std::string& text, const Words&... words) {
  absl::StrAppend(&text, "  ", words..., "\n");
}

inline std::string ServerName(const io::Endpoint& server) {
  return absl::StrCat(server.ip, "_", server.port);
}

// HAProxy's own TCP check notices a dead machine within seconds; Marathon may
// need more than a minute. The check resets the connection before its handshake
// is complete, so the program accepts nothing.
inline constexpr char kDefaultCheckOptions[] = " check inter 2s fall 3 rise 1";

// The name, address and options of a server.
inline std::string ServerDefinition(
    const io::Endpoint& server,
    absl::string_view options = kDefaultCheckOptions) {
  return absl::StrCat(ServerName(server), " ", server.ToString(), options);
}

inline std::string ProtocolOptions(const PortOptions& options) {
  return absl::StrCat(options.h2c ? " proto h2" : "",
                      options.proxy_protocol.empty() ? "" : " send-proxy",
                      options.proxy_protocol == "v2" ? "-v2" : "");
}

// A port that the program opens on demand counts as down when its client comes.
// With PortOptions::gets_every_client, each server therefore has a fallback: an
// unchecked copy, which HAProxy uses only while no server is up.
inline constexpr char kFallbackSuffix[] = ".fallback";

inline std::string FallbackDefinition(const io::Endpoint& server,
                                      const PortOptions& options) {
  return absl::StrCat(ServerName(server), kFallbackSuffix, " ",
                      server.ToString(), " backup", ProtocolOptions(options));
}

inline std::string QuotedPath(absl::string_view path) {
  return absl::StrCat("'", absl::StrReplaceAll(path, {{"'", R"('\'')"}}), "'");
}

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_SYNTAX_H_
