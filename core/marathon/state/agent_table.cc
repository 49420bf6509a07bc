#include "core/marathon/state/agent_table.h"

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
