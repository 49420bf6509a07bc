// What the leading Marathon knows about agents. Nothing of it is stored, and
// only the engine's AgentWatch changes it.

#ifndef QUORATE_CORE_MARATHON_STATE_AGENT_TABLE_H_
#define QUORATE_CORE_MARATHON_STATE_AGENT_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/marathon/state/instance.h"

namespace quorate::marathon {

struct KnownAgent {
  AgentPtr agent;
  // The master has it, although it may be silent. Any other entry only keeps
  // the name of an agent that has left.
  bool registered = false;
  bool listed = false;  // It is also connected, and not suspected.
  bool deactivated = false;
  // It is deactivated, or has a maintenance window.
  bool has_unavailability = false;
  // It takes no tasks, because it is deactivated or that window is near.
  bool closed = false;

  // The remaining fields are those of the latest detailed list.
  double free_cpus = 0;
  double free_mem = 0;
  std::optional<ResourceSpec> total;
  // All its ports, whether in use or not. Both ends of a range are inclusive.
  std::vector<std::pair<uint64_t, uint64_t>> ports;
  std::string only_platform = {};  // As in wire::AgentList, or empty.
};

class AgentTable {
 public:
  // At this size, the table is emptied and filled anew.
  static constexpr size_t kMaxAgents = 100'000;
  using ById = std::map<std::string, KnownAgent, std::less<>>;

  const ById& all() const { return agents_; }
  // Returns null for an unknown agent.
  const KnownAgent* Find(absl::string_view id) const;
  // These return the id of an unknown agent.
  std::string HostnameOf(const std::string& id) const;
  std::string NameOf(const std::string& id) const;

  // False until the master has listed its agents with their addresses and
  // resources during this subscription.
  bool detailed() const { return detailed_; }
  // Whether a registered agent has `port` among its resources. No value if the
  // table is not detailed, or has no such agent.
  std::optional<bool> AnyHasPort(int port) const;

  // True if the agent is known to run none of an image's `platforms`, and
  // another is known to. If none is, the image may only be mislabelled.
  bool HasOtherPlatform(const std::string& id,
                        const std::vector<std::string>& platforms) const;

  // False until the master has named its suspects during this subscription.
  bool knows_suspects() const { return suspects_.has_value(); }
  bool IsSuspected(const std::string& id) const {
    return suspects_ && suspects_->contains(id);
  }

  // True if the agent is known not to answer, or to have left.
  bool IsSilent(const std::string& id) const {
    const KnownAgent* known = Find(id);
    return IsSuspected(id) ||
           (detailed_ && !id.empty() && !(known && known->listed));
  }

  // True if the master no longer expects the agent to return. That is known
  // only while a named volume is missing.
  bool IsRemoved(const std::string& id) const {
    return holders_ && !holders_->contains(id);
  }

 private:
  friend class AgentWatch;

  ById agents_;
  bool detailed_ = false;
  std::set<std::string> platforms_;  // Those of the agents.
  std::optional<std::set<std::string>> suspects_;
  std::optional<std::set<std::string>> holders_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_AGENT_TABLE_H_
