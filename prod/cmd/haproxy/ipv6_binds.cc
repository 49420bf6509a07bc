#include "prod/cmd/haproxy/ipv6_binds.h"

#include <glog/logging.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <set>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/config.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

// Returns 0 unless the line binds an IPv6 port.
uint16_t Ipv6PortOf(absl::string_view line) {
  uint32_t port = 0;
  const bool binds = absl::ConsumePrefix(&line, haproxy::kIpv6Bind) &&
                     absl::SimpleAtoi(line.substr(0, line.find(' ')), &port);
  return binds ? static_cast<uint16_t>(port) : 0;
}

bool CanBindIpv6(uint16_t port) {
  const UniqueFd probe(socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (probe.get() < 0 && errno == EAFNOSUPPORT) return false;
  const auto enable = [&](int level, int option) {
    const int on = 1;
    return setsockopt(probe.get(), level, option, &on, sizeof(on)) == 0;
  };
  sockaddr_in6 address = {};
  address.sin6_family = AF_INET6;
  address.sin6_port = htons(port);
  const bool bound = enable(IPPROTO_IPV6, IPV6_V6ONLY) &&
                     enable(SOL_SOCKET, SO_REUSEADDR) &&
                     bind(probe.get(), reinterpret_cast<sockaddr*>(&address),
                          sizeof(address)) == 0;
  PLOG_IF(WARNING, !bound) << "not serving port " << port << " over IPv6";
  return bound;
}

std::string FilterIpv6(absl::string_view config, absl::string_view loaded,
                       bool (*can_add)(uint16_t)) {
  std::set<uint16_t> open;
  for (absl::string_view line : absl::StrSplit(loaded, '\n'))
    open.insert(Ipv6PortOf(line));
  std::vector<absl::string_view> lines = absl::StrSplit(config, '\n');
  std::erase_if(lines, [&](absl::string_view line) {
    const uint16_t port = Ipv6PortOf(line);
    return port != 0 && !open.contains(port) && !can_add(port);
  });
  return absl::StrJoin(lines, "\n");
}

}  // namespace

std::string WithLoadedIpv6(absl::string_view config, absl::string_view loaded) {
  return FilterIpv6(config, loaded, [](uint16_t) { return false; });
}

std::string WithUsableIpv6(absl::string_view config, absl::string_view loaded) {
  return FilterIpv6(config, loaded, CanBindIpv6);
}

}  // namespace quorate::prod
