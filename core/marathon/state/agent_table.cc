#include "core/marathon/state/agent_table.h"

#include <algorithm>

namespace quorate::marathon {

const KnownAgent* AgentTable::Find(absl::string_view id) const {
  const auto it = agents_.find(id);
  return it == agents_.end() ? nullptr : &it->second;
}

std::string AgentTable::NameOf(const std::string& id) const {
  const KnownAgent* known = Find(id);
  return known != nullptr ? known->agent->name() : id;
}

std::string AgentTable::HostnameOf(const std::string& id) const {
  const KnownAgent* known = Find(id);
  return known != nullptr ? known->agent->hostname : id;
}

bool AgentTable::HasOtherPlatform(
    const std::string& id, const std::vector<std::string>& platforms) const {
  const auto runs_on = [&](const std::string& host) {
    return std::ranges::any_of(platforms, [&](const std::string& each) {
      return each == host || host == "*" ||
             (host == "linux/amd64" && each == "linux/386") ||
             (host == "linux/arm64" && each == "linux/arm");
    });
  };
  if (platforms_.size() < 2) return false;
  const KnownAgent* known = Find(id);
  return known != nullptr && !known->only_platform.empty() &&
         !runs_on(known->only_platform) &&
         std::ranges::any_of(platforms_, runs_on);
}

std::optional<bool> AgentTable::AnyHasPort(int port) const {
  std::optional<bool> found;
  for (const auto& [id, known] : agents_) {
    if (!detailed_ || !known.registered) continue;
    found = false;
    for (const auto& [first, last] : known.ports) {
      if (std::cmp_less_equal(first, port) && std::cmp_less_equal(port, last))
        return true;
    }
  }
  return found;
}

}  // namespace quorate::marathon
