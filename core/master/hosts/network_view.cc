#include "core/master/hosts/network_view.h"

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/network/addresses/names.h"

namespace quorate::master {
namespace {

std::string DescribeBadPath(const std::string& from, const std::string& to,
                            uint32_t mtu, const overlay::Settings& settings) {
  const std::string hosts = absl::StrCat(from, " and ", to);
  if (mtu != 0) {
    return absl::StrCat("packets of ", mtu, " bytes are lost between ", hosts,
                        "; correct the MTU of their interfaces, or give all "
                        "masters a lower --cluster_network_mtu");
  }
  return absl::StrCat(
      "no tunnel packet passes between ", hosts, "; open UDP port ",
      settings.port() + (settings.encrypted() ? 1 : 0),
      " in both directions, and allow ping from ", settings.range());
}

// Agents that are down are reported elsewhere, and so are not blamed here.
void WriteAgentProblems(const Cluster& cluster,
                        const overlay::Settings& settings,
                        const NetworkCondition& condition,
                        json::JsonWriter& out) {
  std::map<std::string, std::string> working;
  for (const auto& [id, member] : condition.agents) {
    const Agent* agent = cluster.FindAgent(id);
    if (agent == nullptr || !agent->connected() || agent->suspected ||
        agent->missed_pings > 0)
      continue;
    const absl::string_view problem =
        member.lease.ok() ? member.report.problem() : member.lease.message();
    if (problem.empty() ||
        (member.lease.ok() && member.report.problem_is_warning())) {
      working[id] = member.host_name;
    } else {
      out.String(absl::StrCat(member.host_name, ": ", problem));
    }
  }
  for (const auto& [id, name] : working) {
    for (const auto& path : condition.agents.at(id).report.bad_paths()) {
      const auto peer = working.find(AgentIdOf(path.peer()));
      if (peer == working.end()) continue;
      out.String(DescribeBadPath(name, peer->second, path.mtu(), settings));
    }
  }
}

void WriteLeases(const overlay::Leases& leases, json::JsonWriter& out) {
  const overlay::Table& table = leases.table();
  out.Key("range").String(table.settings().range());
  out.Key("encrypted")
      .Bool(table.settings().encrypted() &&
            !table.settings().encryption_pending());
  // The command of 3.5 warns without this key.
  out.Key("hosts_without_udp_ports").StartArray().EndArray();
  out.Key("services").Uint(table.WithPrefix(overlay::kServicePrefix).size());
  out.Key("subnets").StartObject();
  for (const overlay::Entry* entry : table.WithPrefix(overlay::kHostPrefix)) {
    out.Key(AgentIdOf(entry->key()))
        .String(overlay::AddressText(entry->host().subnet()) + "/24");
  }
  out.EndObject();
}

void WriteNetworkWarnings(const Cluster& cluster, const overlay::Leases& leases,
                          const NetworkCondition& condition,
                          json::JsonWriter& out) {
  const overlay::Table& table = leases.table();
  if (!condition.encryption.empty() && !condition.encryption_has_failed)
    out.String("warning: " + condition.encryption);
  for (const auto& [id, member] : condition.agents) {
    const Agent* agent = cluster.FindAgent(id);
    if (agent == nullptr || !member.report.problem_is_warning()) continue;
    out.String(absl::StrCat(member.host_name, ": ", member.report.problem()));
  }
  for (const std::string& key : leases.waiting()) {
    for (const std::string& name : table[key].service().contested_names()) {
      out.String(absl::StrCat(table[key].service().id(), " does not get ", name,
                              ".", overlay::kDomain,
                              ", which another app had first; rename one"));
    }
  }
}

}  // namespace

std::string NetworkJson(const Cluster& cluster, const overlay::Leases* leases,
                        const NetworkCondition& condition,
                        const std::map<std::string, std::string>& open_ports) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject();
  if (leases != nullptr) WriteLeases(*leases, out);
  out.Key("warnings").StartArray();
  if (leases != nullptr) WriteNetworkWarnings(cluster, *leases, condition, out);
  for (const auto& [host, obstacle] : open_ports) {
    out.String(absl::StrCat(
        host,
        ": warning: any client can go around a route's password, TLS or "
        "allow list through a host port, because ",
        obstacle));
  }
  out.EndArray().Key("problems").StartArray();
  if (condition.encryption_has_failed) out.String(condition.encryption);
  if (!condition.settings.ok()) out.String(condition.settings.message());
  if (leases != nullptr) {
    WriteAgentProblems(cluster, leases->table().settings(), condition, out);
    for (const std::string& key : leases->waiting()) {
      const overlay::Service& service = leases->table()[key].service();
      if (service.address() == 0)
        out.String(leases->UsedUp(service.id()).message());
    }
  }
  for (const auto& [id, status] : condition.refused_services) {
    out.String(absl::StrCat(id, " is not published: ", status.message()));
  }
  out.EndArray().EndObject();
  return text;
}

}  // namespace quorate::master
