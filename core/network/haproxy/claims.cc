#include "core/network/haproxy/claims.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::haproxy {
namespace {

using Members = std::vector<const PortRequest*>;

std::string PortClaim(uint16_t port) { return absl::StrCat("port ", port); }

// Any number of apps are reached on the ports of the virtual hosts by their
// host names. Only an app without one claims such a port, as its default.
std::set<std::string> ExclusiveClaims(const Exposure& exposure,
                                      const Settings& settings) {
  std::set<std::string> claims = ClaimsOf(exposure);
  const uint16_t port = exposure.bind.port;
  if (!exposure.hosts.empty() && settings.is_virtual_host_port(port))
    claims.erase(PortClaim(port));
  return claims;
}

// Joins the ports of each deployment group.
std::vector<Members> JoinDeploymentGroups(Members ports) {
  std::ranges::sort(ports, {}, [](const PortRequest* port) {
    return std::tuple<int64_t, const std::string&, size_t>(
        port->service->SinceOf("group " + port->deployment.group), port->id,
        port->index);
  });
  std::vector<Members> joined;
  std::map<std::pair<std::string, size_t>, size_t> positions;
  for (const PortRequest* port : ports) {
    size_t position = joined.size();
    if (!port->deployment.group.empty()) {
      position =
          positions.try_emplace({port->deployment.group, port->index}, position)
              .first->second;
    }
    if (position == joined.size()) joined.emplace_back();
    joined[position].push_back(port);
  }
  for (Members& members : joined) {
    // A newcomer that lacks the time must not count as the oldest app.
    const auto started_at = [](const PortRequest* port) -> const std::string& {
      return port->deployment.started_at;
    };
    if (std::ranges::none_of(members, &std::string::empty, started_at)) {
      std::ranges::stable_sort(members, {}, started_at);
    }
    std::ranges::stable_sort(members, {}, &PortRequest::refused);
  }
  return joined;
}

bool Holds(const Holders& holders, const std::string& claim,
           const Members& members) {
  const auto ids = holders.find(claim);
  return ids != holders.end() &&
         std::ranges::any_of(members, [&](const PortRequest* port) {
           return ids->second.contains(port->id);
         });
}

std::map<std::string, const Members*> ChooseWinners(
    const std::vector<Members>& joined, const Settings& settings,
    const Holders& holders) {
  std::map<std::string, const Members*> winners;
  for (const Members& members : joined) {
    const PortRequest& first = *members.front();
    for (const std::string& claim : ExclusiveClaims(first.exposure, settings)) {
      if (first.refused && !Holds(holders, claim, members)) continue;
      const auto rank = [&](const Members& rival) {
        return std::pair(!Holds(holders, claim, rival),
                         rival.front()->service->SinceOf(claim));
      };
      const auto [winner, added] = winners.emplace(claim, &members);
      if (!added && rank(members) < rank(*winner->second))
        winner->second = &members;
    }
  }
  return winners;
}

// Leaves out the apps that would lose an access rule to the oldest app's
// labels.
void DropUnprotected(const Settings& settings, Grant& grant,
                     Problems& problems) {
  const Exposure& applied = grant.exposure;
  const std::string oldest = Escaped(grant.members.front()->id);
  const auto is_lost = [](const auto& own, const auto& used) {
    return !own.empty() && own != used;
  };
  std::erase_if(grant.members, [&](const PortRequest* port) {
    const Exposure& own = port->exposure;
    const bool loses_rule =
        is_lost(own.allowed_networks, applied.allowed_networks) ||
        is_lost(own.certificate, applied.certificate) ||
        is_lost(own.templates, applied.templates) ||
        (own.bind.ip != settings.bind_address &&
         is_lost(own.bind.ip, applied.bind.ip));
    if (!loses_rule) return false;
    problems[port->id].insert(NotServing(
        port->id, port->index,
        absl::StrCat("its access rules or templates differ from those of ",
                     oldest,
                     ", the oldest app of its HAPROXY_DEPLOYMENT_GROUP; "
                     "give both the same, or remove that app")));
    return true;
  });
}

void NoteOverriddenLabels(const Members& members, Problems& problems) {
  const PortRequest& first = *members.front();
  for (const PortRequest* port : members) {
    // Each app of a group has a service port of its own.
    Exposure exposure = port->exposure;
    exposure.bind.port = first.exposure.bind.port;
    if (exposure == first.exposure) continue;
    problems[port->id].insert(absl::StrCat(
        "ignoring the labels of ", DescribePort(port->id, port->index),
        ": those of ", Escaped(first.id), ", the oldest app of its ",
        "HAPROXY_DEPLOYMENT_GROUP, apply until that app is removed"));
  }
}

void Lose(const std::string& claim, const PortRequest& winner,
          const Settings& settings, Grant& grant, Problems& problems) {
  Exposure& exposure = grant.exposure;
  if (claim == PortClaim(exposure.bind.port)) {
    const uint16_t port = std::exchange(exposure.bind.port, 0);
    // Any number of apps can be reached there by their host names.
    if (!exposure.hosts.empty() &&
        (port == settings.http_port || port == settings.https_port)) {
      return;
    }
  } else {
    exposure.lost_routes.insert(claim);
    // Each note is repeated for every app of a deployment group.
    if (exposure.lost_routes.size() > kMaxListItems) return;
  }
  for (const PortRequest* port : grant.members) {
    problems[port->id].insert(absl::StrCat(
        "not serving ", claim, " for ", DescribePort(port->id, port->index),
        ": it already belongs to ", DescribePort(winner.id, winner.index),
        "; change one of them"));
  }
}

}  // namespace

std::set<std::string> ClaimsOf(const Exposure& exposure) {
  std::set<std::string> claims;
  if (exposure.bind.port != 0) claims.insert(PortClaim(exposure.bind.port));
  for (const std::string& host : exposure.hosts) {
    if (exposure.paths.empty()) claims.insert(host + "/");
    for (const std::string& path : exposure.paths) claims.insert(host + path);
  }
  return claims;
}

std::vector<Grant> GrantClaims(const std::vector<const PortRequest*>& ports,
                               const Settings& settings, Holders& holders,
                               Problems& problems) {
  const std::vector<Members> joined = JoinDeploymentGroups(ports);
  const auto winners = ChooseWinners(joined, settings, holders);
  std::vector<Grant> grants;
  for (const Members& members : joined) {
    if (members.front()->refused) continue;
    Grant grant{members, members.front()->exposure};
    std::erase_if(grant.members, [](auto* port) { return port->refused; });
    DropUnprotected(settings, grant, problems);
    NoteOverriddenLabels(grant.members, problems);
    size_t won = 0;
    for (const std::string& claim : ExclusiveClaims(grant.exposure, settings)) {
      const Members* winner = winners.at(claim);
      if (winner == &members) {
        ++won;
      } else {
        Lose(claim, *winner->front(), settings, grant, problems);
      }
    }
    if (won > 0) grants.push_back(std::move(grant));
  }
  holders.clear();
  for (const auto& [claim, members] : winners) {
    for (const PortRequest* port : *members) holders[claim].insert(port->id);
  }
  return grants;
}

}  // namespace quorate::haproxy
