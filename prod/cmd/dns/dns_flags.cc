#include "prod/cmd/dns/dns_flags.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/http/url.h"
#include "core/network/dns/zone.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

using bridge::Items;
using bridge::Require;

constexpr char kAnyAddress[] = "0.0.0.0";
constexpr char kResolvConf[] = "/etc/resolv.conf";

absl::Status CheckBindAddresses(const std::string& list) {
  const std::vector<std::string> addresses = Items(list);
  RETURN_IF_ERROR(Require(!addresses.empty(), "needs at least one address"));
  for (const std::string& address : addresses) {
    RETURN_IF_ERROR(bridge::CheckAddress(address));
    RETURN_IF_ERROR(
        Require(std::ranges::count(addresses, address) == 1 &&
                    (address != kAnyAddress || addresses.size() == 1),
                "must not repeat an address, and 0.0.0.0 includes all"));
  }
  return absl::OkStatus();
}

absl::Status CheckNetworks(const std::string& list) {
  for (const std::string& network : Items(list)) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(network, absl::MaxSplits('/', 1));
    uint32_t bits = 0;
    RETURN_IF_ERROR(
        Require(http::IsIpv4Address(parts.first) &&
                    std::ranges::all_of(parts.second, absl::ascii_isdigit) &&
                    absl::SimpleAtoi(parts.second, &bits) && bits <= 32,
                absl::StrCat("'", network,
                             "' is not an IPv4 network, such as 10.0.0.0/8")));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<io::Endpoint>> ParseForwarders(
    const std::string& list) {
  std::vector<io::Endpoint> servers;
  if (list == "none") return servers;
  for (const std::string& item : Items(list)) {
    const absl::StatusOr<io::Endpoint> server =
        io::ParseEndpoint(absl::StrContains(item, ':') ? item : item + ":53");
    RETURN_IF_ERROR(Require(
        server.ok() && server->port != 0 && http::IsIpv4Address(server->ip),
        absl::StrCat("'", item,
                     "' is not an IPv4 address with an optional port, "
                     "such as 10.0.0.2:53")));
    servers.push_back(*server);
  }
  RETURN_IF_ERROR(
      Require(!servers.empty(), "needs an address, or the word none"));
  return servers;
}

// Whether a query to `server` would come back to this name server.
bool IsItself(const io::Endpoint& server, const dns::Settings& settings,
              io::Network& network) {
  if (server.port != settings.port) return false;
  if (settings.bind_addresses.front() != kAnyAddress) {
    return std::ranges::count(settings.bind_addresses, server.ip) > 0;
  }
  return network.Listen({server.ip, 0}, [](std::unique_ptr<io::Connection>) {})
      .ok();
}

}  // namespace

void DnsFlags::AddTo(flags::FlagSet* flags) {
  bridge_.AddTo(flags);
  AddListenerFlags(flags);
  flags->Add(&settings_.domain, "domain", "The domain of the names.")
      .ValueName("NAME")
      .Check([](const std::string& name) {
        return Require(!name.empty() && name.size() <= dns::kMaxDomainBytes &&
                           dns::ToName(name) == name,
                       "must be a DNS name of at most 100 bytes, in lower case "
                       "and without a final dot");
      });
  flags
      ->Add(&settings_.ttl_seconds, "ttl",
            "The seconds for which clients may cache a record, or its absence.")
      .Check([](uint32_t seconds) {
        return Require(seconds <= 86400, "must be at most 86400");
      });
  flags
      ->Add(&forwarders_, "forwarders",
            "The name servers for all other names, as IP[:PORT] separated by "
            "commas; none refuses those names. The default is the IPv4 servers "
            "in /etc/resolv.conf at the start, except for this one.")
      .ValueName("SERVERS")
      .Check([](const std::string& list) {
        return ParseForwarders(list).status();
      });
  flags
      ->Add(
          &work_dir_, "work_dir",
          "The directory for Unbound's configuration, zone and control socket.")
      .Path()
      .Required();
  flags
      ->Add(&program_, "unbound", "The Unbound program, version 1.17 or later.")
      .ValueName("PROGRAM");
}

void DnsFlags::AddListenerFlags(flags::FlagSet* flags) {
  flags
      ->Add(&bind_addresses_, "bind_address",
            "The addresses to answer on, separated by commas. Other hosts, and "
            "containers with a network of their own, cannot reach a loopback "
            "address.")
      .ValueName("IPS")
      .Check(CheckBindAddresses);
  flags->Add(&settings_.port, "port", "The UDP and TCP port.")
      .Check([](uint16_t port) { return Require(port != 0, "must not be 0"); });
  flags
      ->Add(&allowed_networks_, "allow",
            "The networks whose clients get answers, besides the loopback, "
            "separated by commas. With the default, so do the agents.")
      .ValueName("CIDRS")
      .Check(CheckNetworks);
}

absl::StatusOr<dns::Settings> DnsFlags::settings(
    io::Environment& environment) const {
  dns::Settings settings = settings_;
  settings.bind_addresses = Items(bind_addresses_);
  settings.allowed_networks = Items(allowed_networks_);
  settings.allows_agents = allowed_networks_ == DnsFlags().allowed_networks_;
  std::vector<io::Endpoint> servers;
  if (forwarders_) {
    servers = ParseForwarders(*forwarders_).value();
  } else {
    const absl::StatusOr<std::string> text =
        environment.disk().ReadFile(kResolvConf);
    if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
    servers = dns::ParseNameServers(text.value_or(""));
  }
  for (const io::Endpoint& server : servers) {
    if (!IsItself(server, settings, environment.network())) {
      settings.forwarders.push_back(server);
    } else if (forwarders_) {
      return absl::InvalidArgumentError(absl::StrCat(
          server.ToString(), " is this name server itself; name another one"));
    }
  }
  return settings;
}

}  // namespace quorate::prod
