#include "core/master/auth/cluster_hosts.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/network/addresses/public_address.h"
#include "core/security/auth/perimeter/leader_hosts.h"

namespace quorate::master {

std::vector<std::string> ClusterHosts::Networks() {
  std::set<std::string> networks(config_.trusted_networks.begin(),
                                 config_.trusted_networks.end());
  // Takes "IP" and "IP:PORT". A name is not looked up, because its owner could
  // point it anywhere.
  const auto add = [&networks](absl::string_view address) {
    const absl::string_view ip = address.substr(0, address.find(':'));
    if (overlay::IsPublicAddress(ip)) networks.emplace(ip);
  };
  if (!options_.network.range.empty()) networks.insert(options_.network.range);
  add(options_.advertise.ip);
  for (const io::Endpoint& master : leadership_.peers()) add(master.ip);
  // ZooKeeper does not list a master that is down, but its host may run more.
  for (const log::LogStatus::Peer& peer : leadership_.log().status().peers) {
    if (peer.member) add(peer.address);
  }
  for (const auto& [id, agent] : leadership_.state().admitted()) {
    add(agent.address());
    add(agent.info().hostname());
  }
  for (const auto& [id, framework] : leadership_.state().frameworks())
    add(framework.info().hostname());
  return std::vector<std::string>(networks.begin(), networks.end());
}

// The log names its leader only once the registry has caught up with it.
bool ClusterHosts::IsComplete() {
  const LeadershipState& state = leadership_.leadership_state();
  return state.phase == LeadershipState::Phase::kLeading ||
         !state.log_leader_id.empty();
}

// An unreachable agent's address may have been reassigned, so the agent returns
// by its id instead. The id is random, and an untrusted client cannot read it.
bool ClusterHosts::IsMember(const wire::Handshake& peer) {
  const registry::RegistryState& registry = leadership_.state();
  return peer.purpose == wire::Purpose::kAgent &&
         (registry.admitted().contains(peer.node_id) ||
          registry.unreachable().contains(peer.node_id));
}

void ClusterHosts::AddRoute(Dispatch& dispatch) {
  dispatch.AddRoute(
      {"GET", auth::kTrustedNetworksPath, Scope::kLeader,
       "The public addresses that the cluster serves without a login."},
      [this](const http::Request&, http::Responder responder) {
        std::string text;
        json::JsonWriter out(&text);
        json::WriteStrings(Networks(), out.StartObject().Key("networks"));
        out.EndObject();
        responder.Send(http::Response::Json(text));
      });
}

void ClusterHosts::AddProblems(std::vector<problems::Problem>& out) {
  const std::string ips = absl::StrJoin(perimeter_.RefusedAgents(), ",");
  if (ips.empty()) return;
  out.push_back(
      {"agent_refused", "cluster", problems::Severity::kWarning,
       absl::StrCat("agents at the public addresses ", ips,
                    " are refused, because agents need no login here"),
       "if they are yours, add them to the masters' --trusted_networks"});
}

}  // namespace quorate::master
