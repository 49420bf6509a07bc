// Parses the URLs of HTTP servers and resolves their hosts.

#ifndef QUORATE_CORE_BASE_HTTP_URL_H_
#define QUORATE_CORE_BASE_HTTP_URL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/network.h"

namespace quorate::http {

struct Url {
  std::string scheme;                    // "http", "https" or empty.
  std::optional<std::string> user_info;  // Percent-decoded.
  std::string host;                      // A name or an IPv4 address.
  std::optional<uint16_t> port;          // Never 0.
  std::string target;  // The path and the query. Begins with '/'.

  // Returns the port if one is given, otherwise that of the scheme (80 or 443),
  // and `service_port` for a bare host.
  uint16_t EffectivePort(uint16_t service_port) const;
  // True if there is no user info, path or query.
  bool is_origin() const { return !user_info && target == "/"; }
};

// Parses "[[http[s]:]//][user_info@]host[:port][/path][?query][#fragment]" and
// drops the fragment. Returns nullopt for anything else.
std::optional<Url> ParseUrl(absl::string_view text);

// True for four decimal numbers up to 255, without leading zeros.
bool IsIpv4Address(absl::string_view text);

// Passes the endpoint of `host` to `done`, or NotFound. Successive values of
// `attempt` rotate through the addresses of a name. For an IPv4 address, and on
// a network without a name service, `done` runs before this function returns.
// Destroying the result cancels the lookup.
[[nodiscard]] std::unique_ptr<io::Connector> ResolveEndpoint(
    io::Network& network, const std::string& host, uint16_t port,
    size_t attempt,
    const std::function<void(const absl::StatusOr<io::Endpoint>&)>& done);

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_URL_H_
