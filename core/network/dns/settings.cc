#include "core/network/dns/settings.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/http/url.h"
#include "core/network/addresses/addresses.h"

namespace quorate::dns {
namespace {

// Without so-reuseport, another Unbound cannot take a share of the queries.
// Without the validator there is no trust anchor to keep current. The address
// of a UNIX socket is short, so it goes through /proc. Unbound forwards at most
// 1,024 queries at once, so more outgoing ports would only take memory.
constexpr char kFixedConfig[] =
    R"(# Written by marathon-dns, which overwrites any change.

remote-control:
  control-enable: yes
  control-interface: "/proc/self/cwd/control.sock"

server:
  do-daemonize: no
  username: ""
  chroot: ""
  directory: ""
  pidfile: ""
  use-syslog: no
  log-time-ascii: yes
  so-reuseport: no
  do-ip6: no
  outgoing-range: 1024
  module-config: "iterator"
  do-not-query-localhost: no
  infra-keep-probing: yes
  unblock-lan-zones: yes
  local-zone: "home.arpa." nodefault
  local-zone: "test." nodefault
)";

}  // namespace

std::string ZoneFileName(const Settings& settings) {
  return settings.domain + ".zone";
}

std::string RenderUnboundConfig(const Settings& settings) {
  std::string text = kFixedConfig;
  const auto line = [&text](const auto&... words) {
    absl::StrAppend(&text, "  ", words..., "\n");
  };
  const std::string domain = absl::StrCat("\"", settings.domain, ".\"");
  line("port: ", settings.port);
  for (const std::string& address : settings.bind_addresses) {
    line("interface: ", address);
    // An answer must come from the address that the query went to.
    if (address == "0.0.0.0") line("interface-automatic: yes");
  }
  for (const std::string& network : settings.allowed_networks) {
    line("access-control: ", network, " allow");
  }
  line("local-zone: ", domain, " transparent");
  if (settings.forwarders.empty()) line("local-zone: \".\" always_refuse");
  text += "\nauth-zone:\n";
  line("name: ", domain);
  line("zonefile: \"", ZoneFileName(settings), "\"");
  if (settings.forwarders.empty()) return text;
  text += "\nforward-zone:\n";
  line("name: \".\"");
  for (const io::Endpoint& server : settings.forwarders) {
    line("forward-addr: ", server.ip, "@", server.port);
  }
  return text;
}

std::string RenderAgentAccess(const Settings& settings,
                              const std::set<io::Endpoint>& agents) {
  if (!settings.allows_agents) return "";
  std::set<overlay::Address> refused;
  for (const io::Endpoint& agent : agents) {
    const auto address = overlay::ParseAddress(agent.ip);
    if (address && !agent.ip.starts_with("127.")) refused.insert(*address);
  }
  for (const std::string& network : settings.allowed_networks) {
    const auto range =
        overlay::Range::Parse(network).value_or(overlay::Range());
    std::erase_if(refused,
                  [&](overlay::Address each) { return range.Contains(each); });
  }
  std::string text = refused.empty() ? "" : kAgentsSection;
  for (const overlay::Address each : refused)
    absl::StrAppend(&text, "  access-control: ", overlay::AddressText(each),
                    "/32 allow\n");
  return text;
}

std::vector<io::Endpoint> ParseNameServers(absl::string_view resolv_conf) {
  std::vector<io::Endpoint> servers;
  for (const absl::string_view line : absl::StrSplit(resolv_conf, '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find_first_of("#;")),
                       absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.size() >= 2 && words[0] == "nameserver" &&
        http::IsIpv4Address(words[1])) {
      servers.push_back({words[1], 53});
    }
  }
  return servers;
}

}  // namespace quorate::dns
