#include "core/agent/networks/name_files.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/value.h"
#include "core/network/addresses/names.h"
#include "core/network/overlay/resolver/resolv_conf.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::agent {
namespace {

using Words = std::vector<std::string>;
using Resolver = overlay::ResolvSettings;

constexpr char kAliasMarker[] = " # network alias";

Words WordsOf(const json::Value& array) {
  Words words;
  for (const json::Value& item : array.items())
    words.emplace_back(item.AsString());
  return words;
}

// The address under which the container reaches its own host.
std::string GatewayOf(const NameSources& sources) {
  const json::Value result =
      json::Parse(sources.cni_result).value_or(json::Value());
  return std::string(result["ips"][size_t{0}]["gateway"].AsString("127.0.0.1"));
}

// musl does not use the search list for a name with `ndots` dots or more, and
// tasks.db.shop has two.
void SearchFirst(Words domains, Resolver& resolver) {
  for (const std::string& other : resolver.search) {
    if (absl::StrJoin(domains, " ").size() + 1 + other.size() <
        overlay::kMaxSearchBytes)
      domains.push_back(other);
  }
  resolver.search = std::move(domains);
  std::erase_if(resolver.options, [](const auto& option) {
    return option.starts_with("ndots:");
  });
  resolver.options.emplace_back("ndots:3");
}

// The search list must not hide a service, unless the container asks for that.
void AskClusterFirst(const NameSources& sources, Resolver& resolver) {
  resolver.servers = sources.cluster_servers;
  const auto is_ndots = [](const std::string& option) {
    return option.starts_with("ndots:");
  };
  if (std::ranges::any_of(sources.parameters.dns_options, is_ndots)) return;
  std::erase_if(resolver.options, is_ndots);
  resolver.options.emplace_back("ndots:0");
}

}  // namespace

std::vector<std::string> NameServersOf(absl::string_view resolv_conf) {
  Words servers = Resolver::Parse(resolv_conf, /*keep_loopback=*/true).servers;
  // The C library skips a malformed address too.
  std::erase_if(servers, [](const std::string& server) {
    return !launch_spec::IsIpAddress(server.substr(0, server.find('%')));
  });
  return servers;
}

std::string HostsFile(const NameSources& sources) {
  std::string text;
  // The first match counts, so the requested names come first.
  for (const auto& [name, address] : sources.parameters.hosts) {
    absl::StrAppend(
        &text,
        address == launch_spec::kHostGateway ? GatewayOf(sources) : address,
        " ", name, "\n");
  }
  if (sources.host_network && !sources.hosts.empty()) {
    absl::StrAppend(&text, sources.hosts, "\n");
  } else {
    absl::StrAppend(
        &text,
        "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n");
  }
  if (!sources.cluster_servers.empty()) {
    text +=
        "fe00::0 ip6-localnet\nff00::0 ip6-mcastprefix\n"
        "ff02::1 ip6-allnodes\nff02::2 ip6-allrouters\n";
  }
  if (sources.hostname.empty()) return text + sources.aliases;
  std::string names = sources.hostname;
  const auto& sysctls = sources.parameters.sysctls;
  if (const auto domain = sysctls.find("kernel.domainname");
      domain != sysctls.end() && launch_spec::IsWord(domain->second))
    names = absl::StrCat(names, ".", domain->second, " ", names);
  for (const std::string& address :
       sources.addresses.empty() ? Words{"127.0.1.1"} : sources.addresses) {
    absl::StrAppend(&text, address, " ", names, "\n");
  }
  return text + sources.aliases;
}

std::string AliasLine(const std::string& address,
                      const std::vector<std::string>& names) {
  return absl::StrCat(address, " ", absl::StrJoin(names, " "), kAliasMarker,
                      "\n");
}

std::string WithAliases(absl::string_view hosts, const std::string& aliases) {
  std::string text;
  for (absl::string_view line :
       absl::StrSplit(hosts, '\n', absl::SkipEmpty())) {
    if (!absl::EndsWith(line, kAliasMarker)) absl::StrAppend(&text, line, "\n");
  }
  return text + aliases;
}

std::string ResolvConf(const NameSources& sources) {
  Resolver resolver =
      Resolver::Parse(sources.resolv_conf, sources.host_network);
  if (resolver.servers.empty() && !sources.host_network) {
    resolver.Override(Resolver::Parse(sources.upstream_resolv_conf, false));
  }
  const DefaultDns& defaults = sources.default_dns;
  resolver.Override({defaults.servers, defaults.search, defaults.options});
  const json::Value result =
      json::Parse(sources.cni_result).value_or(json::Value());
  const json::Value& dns = result["dns"];
  resolver.Override({WordsOf(dns["nameservers"]), WordsOf(dns["search"]),
                     WordsOf(dns["options"])});
  const launch_spec::DockerParameters& parameters = sources.parameters;
  resolver.Override(
      {parameters.dns_servers, parameters.dns_search, parameters.dns_options});
  if (!sources.cluster_domains.empty())
    SearchFirst(sources.cluster_domains, resolver);
  if (!sources.cluster_servers.empty()) AskClusterFirst(sources, resolver);
  std::string text;
  for (const std::string& server : resolver.servers) {
    absl::StrAppend(&text, "nameserver ", server, "\n");
  }
  if (!resolver.search.empty()) {
    absl::StrAppend(&text, "search ", absl::StrJoin(resolver.search, " "),
                    "\n");
  }
  if (!resolver.options.empty()) {
    absl::StrAppend(&text, "options ", absl::StrJoin(resolver.options, " "),
                    "\n");
  }
  return text;
}

}  // namespace quorate::agent
