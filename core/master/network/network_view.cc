#include "core/master/network/network_view.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/json/writer.h"
#include "core/overlay/names.h"
#include "core/problems/remedies.h"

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

// An agent with such a problem still carries all traffic.
bool IsWarning(const overlay::Report& report) {
  if (report.has_problem_is_warning()) return report.problem_is_warning();
  // Agents up to 3.3 send only the text.
  return absl::StartsWith(report.problem(), "warning: ");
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
    if (problem.empty() || (member.lease.ok() && IsWarning(member.report))) {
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
  out.Key("encrypted").Bool(table.settings().encrypted());
  out.Key("services").Uint(table.WithPrefix(overlay::kServicePrefix).size());
  out.Key("subnets").StartObject();
  for (const overlay::Entry* entry : table.WithPrefix(overlay::kHostPrefix)) {
    out.Key(AgentIdOf(entry->key()))
        .String(overlay::AddressText(entry->host().subnet()) + "/24");
  }
  out.EndObject();
}

// These run 3.1, whose reports never have an encryption_obstacle.
std::vector<std::string> HostsWithoutUdpPorts(
    const Cluster& cluster, const NetworkCondition& condition) {
  std::vector<std::string> hosts;
  for (const auto& [id, member] : condition.agents) {
    const Agent* agent = cluster.FindAgent(id);
    if (agent != nullptr && !member.report.has_encryption_obstacle())
      hosts.push_back(member.host_name);
  }
  return hosts;
}

void WriteNetworkWarnings(const Cluster& cluster, const overlay::Leases& leases,
                          const NetworkCondition& condition,
                          json::JsonWriter& out) {
  const overlay::Table& table = leases.table();
  const auto older = HostsWithoutUdpPorts(cluster, condition);
  out.Key("hosts_without_udp_ports").StartArray();
  for (const std::string& host : older) out.String(host);
  out.EndArray();
  out.Key("warnings").StartArray();
  // As a problem, this would fail `mesos status` and so hold up an upgrade.
  if (condition.is_exposed) {
    out.String(absl::StrCat(
        "warning: containers' traffic crosses public addresses in clear; open "
        "UDP port ",
        table.settings().port() + 1, " between the hosts and run ",
        problems::Advice(problems::Remedy::kChangeSetting,
                         "master.cluster_network_encryption", "true"),
        ", or set it to false to accept that"));
  }
  if (std::ranges::any_of(table.WithPrefix(overlay::kServicePrefix),
                          [](const overlay::Entry* each) {
                            return each->service().udp_ports_size() > 0;
                          })) {
    for (const std::string& host : older)
      out.String(host +
                 ": warning: published UDP ports are closed on this host; "
                 "upgrade its agent");
  }
  for (const auto& [id, member] : condition.agents) {
    const Agent* agent = cluster.FindAgent(id);
    if (agent == nullptr || !IsWarning(member.report)) continue;
    out.String(absl::StrCat(member.host_name, ": ", member.report.problem()));
  }
  for (const std::string& key : leases.waiting()) {
    for (const std::string& name : table[key].service().contested_names()) {
      out.String(absl::StrCat(table[key].service().id(), " does not get ", name,
                              ".", overlay::kDomain,
                              ", which another app had first; rename one"));
    }
  }
  out.EndArray();
}

}  // namespace

std::string NetworkJson(const Cluster& cluster, const overlay::Leases* leases,
                        const NetworkCondition& condition) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject();
  if (leases != nullptr) {
    WriteLeases(*leases, out);
    WriteNetworkWarnings(cluster, *leases, condition, out);
  }
  out.Key("problems").StartArray();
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
