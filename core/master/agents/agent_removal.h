// Takes agents out of the cluster: marks them unreachable or gone, or removes
// them from the registry.
//
// The registry is written first. Only when the write is durable does the agent
// leave the cluster, and are frameworks notified of it and of its tasks. Until
// then the agent is "leaving". If the write fails, the agent stays and its
// timeouts restart.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_REMOVAL_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_REMOVAL_H_

#include <functional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/master/agents/agent_health.h"
#include "core/master/agents/agent_links.h"
#include "core/master/agents/agent_recovery.h"
#include "core/master/offers/offers.h"
#include "core/master/state/context.h"
#include "core/master/tasks/tasks.h"

namespace quorate::master {

// The shutdown message for an agent that was marked gone.
inline constexpr char kMarkedGone[] =
    "The agent has been marked gone by an operator";

class AgentRemoval {
 public:
  // Why an agent is removed from the registry.
  enum class Cause { kUnregistered, kRegisteredAnew, kMachineDown };
  using OnMarked = std::function<void(const absl::Status&)>;

  // All arguments outlive this object.
  AgentRemoval(Context& context, Offers& offers, Tasks& tasks,
               AgentLinks& links, AgentHealth& health, AgentRecovery& recovery);

  bool IsLeaving(const std::string& id) const { return leaving_.count(id) > 0; }

  // Marks the agent unreachable now. AgentHealth applies the rate limits.
  void MarkUnreachable(const std::string& id, const std::string& reason);
  // Agents documents these two methods.
  void MarkGone(const std::string& id, OnMarked done);
  void ShutDownForMaintenance(Agent& agent, absl::string_view reason);
  // Removes the agent, whose tasks become TASK_GONE, unless it is leaving.
  void RemoveFromRegistry(const std::string& id, Cause cause);

  // Restarts the timeouts after which the agent is marked unreachable. Call it
  // when a registration or a removal has failed. Does nothing if the agent is
  // leaving or is not admitted in the registry.
  void AwaitReturn(const std::string& id);

 private:
  void OnMarkedUnreachable(const std::string& id, mesos::v1::TimeInfo time);
  // Puts a removed id back into the registry, so that it can be marked gone.
  void Relist(const std::string& id);
  void OnMarkedGone(const std::string& id);
  void OnRemoved(const std::string& id, Cause cause);
  void RemoveRecovered(const std::string& id);
  void Remove(Agent& agent, const Tasks::Loss& loss);

  Context& context_;
  Offers& offers_;
  Tasks& tasks_;
  AgentLinks& links_;
  AgentHealth& health_;
  AgentRecovery& recovery_;
  std::set<std::string> leaving_;  // Agent ids.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_REMOVAL_H_
