#include "core/agent/networks/default_dns.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/networks/network_plan.h"
#include "core/base/json/value.h"
#include "core/protocol/launch_spec/values.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

absl::Status Expected(absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("expected ", what));
}

absl::Status ReadDnsSettings(const json::Value& dns, DefaultDns* entry) {
  for (const auto& [key, value] : dns.members()) {
    const bool is_domain = key == "domain";
    if (!is_domain && key != "nameservers" && key != "search" &&
        key != "options") {
      return Expected(absl::StrCat(
          "nameservers, domain, search or options in \"dns\", not '", key,
          "'"));
    }
    if (!is_domain && !value.is_array()) {
      return Expected(absl::StrCat("an array for \"", key, "\""));
    }
    std::vector<std::string>& words = key == "nameservers" ? entry->servers
                                      : key == "options"   ? entry->options
                                                           : entry->search;
    for (const json::Value& item :
         is_domain ? json::Value::Array{value} : value.items()) {
      if (launch_spec::IsWord(words.emplace_back(item.AsString()))) continue;
      return Expected(absl::StrCat("strings without spaces in \"", key, "\""));
    }
  }
  if (entry->servers.empty() ||
      !std::ranges::all_of(entry->servers, launch_spec::IsIpAddress)) {
    return Expected("IP addresses in each entry's dns.nameservers");
  }
  return absl::OkStatus();
}

absl::Status ReadDnsEntry(const json::Value& value, DefaultDns* entry) {
  for (const auto& [key, member] : value.members()) {
    if (key == "network_mode" || key == "dns" ||
        (key == "network_name" && member.is_string())) {
      continue;
    }
    return Expected(absl::StrCat(
        "network_mode, dns or the string network_name, not '", key, "'"));
  }
  const absl::string_view mode = value["network_mode"].AsString();
  entry->network = std::string(value["network_name"].AsString());
  if (mode == "HOST" && entry->network.empty()) {
    entry->network = kHostNetworkEntry;
  } else if (entry->docker && mode == "BRIDGE") {
    entry->network = kBridgeNetwork;
  } else if (mode != (entry->docker ? "USER" : "CNI")) {
    return Expected(
        "the network_mode CNI under \"mesos\", BRIDGE or USER under "
        "\"docker\", or HOST without a network_name");
  }
  return ReadDnsSettings(value["dns"], entry);
}

}  // namespace

absl::StatusOr<std::vector<DefaultDns>> ParseDefaultDns(
    absl::string_view text) {
  ASSIGN_OR_RETURN(const json::Value parsed, json::Parse(text));
  if (!parsed.is_object()) return Expected("a JSON object");
  std::vector<DefaultDns> entries;
  for (const auto& [type, list] : parsed.members()) {
    if ((type != "mesos" && type != "docker") || !list.is_array()) {
      return Expected(absl::StrCat("the arrays \"mesos\" and \"docker\", not '",
                                   type, "'"));
    }
    for (const json::Value& value : list.items()) {
      DefaultDns entry{.docker = type == "docker"};
      RETURN_IF_ERROR(ReadDnsEntry(value, &entry));
      if (std::ranges::any_of(entries, [&entry](const DefaultDns& other) {
            return other.docker == entry.docker &&
                   other.network == entry.network;
          })) {
        return Expected("at most one entry for each network");
      }
      entries.push_back(std::move(entry));
    }
  }
  return entries;
}

DefaultDns SelectDefaultDns(const std::vector<DefaultDns>& entries, bool docker,
                            const std::string& network) {
  DefaultDns selected;
  // Docker's bridge is not a USER network, whereas mesos-bridge is a CNI one.
  const bool is_named =
      network != kHostNetworkEntry && (!docker || network != kBridgeNetwork);
  for (const DefaultDns& entry : entries) {
    if (entry.docker != docker) continue;
    if (entry.network == network) return entry;
    if (entry.network.empty() && is_named) selected = entry;
  }
  return selected;
}

}  // namespace quorate::agent
