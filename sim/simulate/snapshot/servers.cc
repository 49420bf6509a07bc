#include "sim/simulate/snapshot/servers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/migration/file/facts.h"
#include "core/cli/migration/file/records.h"
#include "core/coordination/election/master_url.h"
#include "core/protocol/client/channel.h"
#include "core/protocol/client/cluster.h"
#include "core/resources/domain.h"

namespace quorate::whatif {
namespace {

using ServerState = Server::State;

// `address` is "HOST:PORT", or URLs of which the first counts.
Server ServerAt(const std::string& address, ServerState state,
                const migration::MasterPlace& place = {}) {
  Server server{.state = state};
  const auto origins = client::ParseOrigins(address, {.port = 80});
  if (origins.ok() && !origins->empty()) server.ip = origins->front().host;
  server.hostname = place.hostname.empty() ? server.ip : place.hostname;
  if (const auto domain = ParseDomain(place.domain); domain.ok()) {
    server.region = domain->fault_domain().region().name();
    server.zone = domain->fault_domain().zone().name();
  }
  return server;
}

ServerState StateOfReplica(const std::string& state) {
  return state == "ok" || state == "behind" || state == "up" ||
                 state == "damaged"
             ? ServerState::kUp
             : ServerState::kDown;
}

std::vector<Server> MastersOf(const migration::Export& file, int count) {
  std::vector<Server> masters;
  auto facts = client::As<migration::MasterFacts>(file.cluster);
  const client::Quorum quorum = facts.quorum.value_or(client::Quorum());
  for (const client::QuorumMember& each : quorum.members) {
    if (!each.votes) continue;
    masters.insert(each.leads ? masters.begin() : masters.end(),
                   ServerAt(each.address, StateOfReplica(each.state),
                            facts.places[each.address]));
  }
  if (!masters.empty()) return masters;
  const std::string urls =
      client::As<migration::Source>(file.cluster).address + ",";
  for (auto& each : client::AllAs<migration::ServerRecord>(file.servers)) {
    if (each.type != "master") continue;
    masters.insert(
        urls.starts_with(each.address + ",") ? masters.begin() : masters.end(),
        ServerAt(each.address, ServerState::kUp,
                 {each.flags["hostname"], each.flags["domain"]}));
  }
  masters.resize(count);
  masters.front().state = ServerState::kUp;
  return masters;
}

std::vector<Server> ReplicasOf(const json::Value& record,
                               const std::optional<client::ReplicaList>& list) {
  std::vector<Server> servers;
  if (record.is_null()) return servers;
  if (!list || list->replicas.empty()) {
    // The two unknown members stand for standbys, which may or may not exist.
    return {ServerAt(list ? list->leader
                          : client::As<migration::Source>(record).address,
                     ServerState::kUp),
            {},
            {}};
  }
  for (const client::Replica& each : list->replicas) {
    if (each.votes)
      servers.push_back(ServerAt(each.address, StateOfReplica(each.state)));
  }
  return servers;
}

// A host has one name in the masters' flags, and perhaps another in --peers.
void TakePlaceOfMaster(const std::vector<Server>& masters, Server& server) {
  const auto same_host = [&](const Server& master) {
    return master.ip == server.ip || master.hostname == server.ip;
  };
  if (server.ip.empty() || std::ranges::count_if(masters, same_host) != 1)
    return;
  const ServerState state = server.state;
  server = *std::ranges::find_if(masters, same_host);
  server.state = state;
}

void FindAgentsOf(const std::vector<client::Agent>& agents, Server& server) {
  if (server.ip.empty()) return;
  const bool by_name =
      std::ranges::count(agents, server.hostname, &client::Agent::hostname) > 0;
  for (const client::Agent& agent : agents) {
    if (!agent.is_disconnected() &&
        (by_name ? agent.hostname == server.hostname : agent.Ip() == server.ip))
      server.agents.insert(agent.id);
  }
}

std::string FieldOf(const Server& server, const std::string& field) {
  if (field == "@zone") return server.zone;
  if (field == "@region") return server.region;
  return field == "hostname" || field == "@hostname" ? server.hostname : "";
}

}  // namespace

int ServerGroup::Count(Server::State state) const {
  return static_cast<int>(std::ranges::count(members, state, &Server::state));
}

bool ServerGroup::HasQuorum() const {
  return members.empty() ||
         2 * std::ranges::count_if(members, &Server::may_be_up) >
             std::ssize(members);
}

Servers::Servers(const migration::Export& file, int master_count)
    : masters{MastersOf(file, master_count)},
      marathon{ReplicasOf(
          file.marathon,
          client::As<migration::MarathonFacts>(file.marathon).replicas)},
      chronos{ReplicasOf(
          file.chronos,
          client::As<migration::ChronosFacts>(file.chronos).replicas)} {
  auto state = client::As<client::MasterState>(file.cluster);
  if (Server& leader = masters.members.front(); leader.zone.empty()) {
    leader.region = state.region;
    leader.zone = state.zone;
  }
  const auto url = election::ParseZooKeeperUrl(state.flags["zk"]);
  if (url.ok() && state.flags["masters"].empty()) {
    for (const std::string& address : url->servers)
      zookeeper.members.push_back(ServerAt(address, ServerState::kUp));
  }
  const auto agents = client::AllAs<client::Agent>(file.agents);
  for (ServerGroup* group : groups()) {
    for (Server& server : group->members) {
      if (group != &masters) TakePlaceOfMaster(masters.members, server);
      FindAgentsOf(agents, server);
    }
  }
}

bool Servers::Lose(const std::string& field, const std::string& value) {
  domain_lost_ |= field == "@zone" || field == "@region";
  bool any = false;
  for (ServerGroup* group : groups()) {
    for (Server& server : group->members) {
      if (!server.may_be_up() || FieldOf(server, field) != value) continue;
      server.state = ServerState::kLost;
      any = true;
    }
  }
  return any;
}

void Servers::OnAgentLost(const std::string& id) {
  for (ServerGroup* group : groups()) {
    for (Server& server : group->members) {
      if (server.agents.erase(id) > 0 && server.agents.empty() &&
          server.may_be_up())
        server.state = ServerState::kLost;
    }
  }
}

std::set<std::string> Servers::ValuesOf(const std::string& field) const {
  std::set<std::string> values;
  for (const Server& master : masters.members) {
    if (master.may_be_up() && (master.agents.empty() || field == "@zone"))
      values.insert(FieldOf(master, field));
  }
  for (const ServerGroup* group : {&marathon, &chronos, &zookeeper}) {
    // Without a list of members, the address may be that of a load balancer.
    if (group->Count(ServerState::kUnknown) > 0) continue;
    for (const Server& server : group->members) {
      const bool loopback =
          server.ip == "localhost" || server.ip.starts_with("127.");
      if (server.may_be_up() && server.agents.empty() && !loopback)
        values.insert(FieldOf(server, field));
    }
  }
  values.erase("");
  return values;
}

std::vector<std::string> Servers::Doubts() const {
  std::vector<std::string> doubts;
  for (const auto& [name, group] :
       {std::pair("the masters", &masters), std::pair("Marathon", &marathon),
        std::pair("Chronos", &chronos), std::pair("ZooKeeper", &zookeeper)}) {
    const auto certain =
        std::ranges::count_if(group->members, [&](const Server& each) {
          return each.state == ServerState::kUp &&
                 (!domain_lost_ || !each.zone.empty() || !each.agents.empty());
        });
    const bool exposed = group->Count(ServerState::kLost) > 0 ||
                         (domain_lost_ && !group->members.empty());
    if (exposed && group->HasQuorum() &&
        2 * certain <= std::ssize(group->members)) {
      doubts.push_back(absl::StrCat("where the other servers of ", name,
                                    " are, and whether they are up"));
    }
  }
  return doubts;
}

}  // namespace quorate::whatif
