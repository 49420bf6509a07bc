#include "core/definitions/catalog/claims.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/claims.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/settings.h"

namespace quorate::marathon {
namespace {

// The load balancer's test. It must be the same here, because a team's bounds
// are checked only for the ports that pass it.
bool NamesTcp(const std::string& protocol) {
  return absl::StrContains(protocol, "tcp");
}

std::vector<discovery::ServicePort> BalancedPorts(const RunSpec& spec) {
  std::vector<discovery::ServicePort> ports;
  if (const Pod* pod = spec.pod()) {
    for (const PodContainer& container : pod->containers) {
      for (const PodEndpoint& endpoint : container.endpoints) {
        ports.push_back(
            {.tcp = std::ranges::any_of(endpoint.protocols, NamesTcp)});
      }
    }
    return ports;
  }
  const auto add = [&](int number, const std::string& protocol) {
    ports.push_back({.number = number, .tcp = NamesTcp(protocol)});
  };
  const App& app = *spec.app();
  for (const PortDefinition& port : app.port_definitions) {
    add(port.port, port.protocol);
  }
  if (!app.container) return ports;
  for (const PortMapping& port : app.container->port_mappings) {
    add(port.service_port, port.protocol);
  }
  return ports;
}

std::set<std::string> CollectClaims(const RunSpec& spec, bool only_exclusive) {
  const discovery::Service service = ServiceOf(spec);
  const haproxy::Settings usual;
  std::set<std::string> claims;
  for (auto& port : haproxy::ReadLabels(spec.id, service).ports) {
    auto& number = port.exposure.bind.port;
    if (only_exclusive && !port.exposure.hosts.empty() &&
        (number == usual.http_port || number == usual.https_port)) {
      number = 0;
    }
    claims.merge(haproxy::ClaimsOf(port.exposure));
    if (!port.deployment.group.empty()) {
      claims.insert(absl::StrCat("group ", port.deployment.group));
    }
  }
  return claims;
}

std::set<std::string> IndexedClaims(const RunSpec& spec) {
  std::set<std::string> claims = ClaimsOf(spec);
  claims.insert(NameClaimOf(spec.id));
  return claims;
}

// The key of `claim` in RunSpec::contested_claims.
std::string ContestKey(const std::string& claim) {
  return claim.starts_with("name ") ? discovery::kNameClaim : claim;
}

int64_t EpochMillis(Version time) {
  return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch())
      .count();
}

}  // namespace

discovery::Service ServiceOf(const RunSpec& spec) {
  discovery::Service service;
  for (const auto& label : spec.labels) {
    if (label.first.starts_with("HAPROXY_")) service.labels.insert(label);
  }
  service.ports = BalancedPorts(spec);
  service.since = EpochMillis(spec.claims_since);
  for (const auto& [claim, since] : spec.contested_claims) {
    service.contested_claims[claim] = EpochMillis(since);
  }
  return service;
}

std::string NameClaimOf(const std::string& id) {
  constexpr size_t kBytesInSrvLabel = 62;  // After the underscore.
  std::string label = ReversedId(id).substr(0, kBytesInSrvLabel);
  std::ranges::replace(label, '.', '-');
  return "name " + label;
}

Version ClaimedSince(const RunSpec& spec, const std::string& claim) {
  const auto it = spec.contested_claims.find(ContestKey(claim));
  return it == spec.contested_claims.end() ? Version() : it->second;
}

size_t CountRoutes(const RunSpec& spec) {
  const discovery::Service service = ServiceOf(spec);
  if (service.labels.empty()) return 0;
  size_t routes = 0;
  for (const auto& port : haproxy::ReadLabels(spec.id, service).ports) {
    routes += port.exposure.hosts.size() *
              std::max<size_t>(port.exposure.paths.size(), 1);
  }
  return routes;
}

std::set<int> ClaimedPorts(const RunSpec& spec) {
  const std::vector<int> own = ServicePorts(spec);
  std::set<int> ports(own.begin(), own.end());
  if (std::ranges::any_of(spec.labels, [](const auto& label) {
        return label.first.ends_with("_PORT");
      })) {
    const discovery::Service service = ServiceOf(spec);
    for (const auto& port : haproxy::ReadLabels(spec.id, service).ports) {
      ports.insert(port.exposure.bind.port);
    }
  }
  return ports;
}

std::set<std::string> ClaimsOf(const RunSpec& spec) {
  return CollectClaims(spec, /*only_exclusive=*/false);
}

std::set<std::string> ExclusiveClaimsOf(const RunSpec& spec) {
  return CollectClaims(spec, /*only_exclusive=*/true);
}

void ClaimIndex::Replace(const RunSpecPtr& before, const RunSpecPtr& after) {
  if (before) {
    for (const std::string& claim : IndexedClaims(*before)) {
      std::set<std::string>& ids = claimants_.at(claim);
      ids.erase(before->id);
      if (ids.empty()) claimants_.erase(claim);
    }
  }
  if (!after) return;
  for (const std::string& claim : IndexedClaims(*after)) {
    claimants_[claim].insert(after->id);
  }
}

std::set<std::string> ClaimIndex::ReceiversOf(std::string claim) const {
  // Only a route has no space. Each of its prefixes in the index is also a
  // prefix of its predecessor there.
  if (absl::StrContains(claim, ' ')) return {};
  while (absl::StrContains(claim, '/')) {
    auto before = claimants_.upper_bound(claim);
    if (before == claimants_.begin()) break;
    --before;
    if (claim.starts_with(before->first)) return before->second;
    claim.erase(std::ranges::mismatch(claim, before->first).in1, claim.end());
  }
  return {};
}

const std::set<std::string>& ClaimIndex::Claimants(
    const std::string& claim) const {
  static const auto* const kNone = new std::set<std::string>;
  const auto it = claimants_.find(claim);
  return it == claimants_.end() ? *kNone : it->second;
}

void ClaimIndex::DateClaims(const RunSpec* before, RunSpec& spec) const {
  spec.contested_claims.clear();
  spec.claims_since = Version();
  for (const std::string& claim : IndexedClaims(spec)) {
    const std::set<std::string>& ids = Claimants(claim);
    const bool had = before != nullptr && ids.contains(spec.id);
    if (ids.size() == (had ? 1 : 0)) continue;
    const Version since = had ? ClaimedSince(*before, claim) : spec.version;
    if (since == Version()) continue;
    spec.contested_claims[ContestKey(claim)] = since;
    spec.claims_since = std::max(spec.claims_since, since);
  }
}

}  // namespace quorate::marathon
