// Deactivation and draining of single agents.
//
// A deactivated agent is not offered. A draining agent is also deactivated, and
// its tasks are killed. It is drained once no task, executor or operation is
// left on it and the frameworks have acknowledged the last updates. Each step
// is in the registry before it has effect, so it survives a failover.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_DRAINS_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_DRAINS_H_

#include <functional>
#include <set>
#include <string>

#include "core/master/agents/agents.h"
#include "core/master/offers/offers.h"
#include "core/master/state/agent_listener.h"

namespace quorate::master {

class Drains final : public AgentListener {
 public:
  Drains(Context& context, Offers& offers, Agents& agents);

  // The agent may be disconnected or unreachable. `done` gets OK when the
  // change is durable; InvalidArgument if the agent is unknown or in the wrong
  // state; FailedPrecondition if it was removed meanwhile or a master is too
  // old; Unavailable if the registry is busy.
  using OnDone = std::function<void(const absl::Status&)>;
  void Drain(const std::string& id, const mesos::v1::DrainConfig& config,
             OnDone done);
  void Deactivate(const std::string& id, OnDone done);
  void Reactivate(const std::string& id, OnDone done);

  void OnAgentRegistered(Agent& agent) override;

 private:
  absl::Status CheckKnown(const std::string& id) const;
  void Write(const std::string& id, registry::Operation operation, OnDone done);
  void FollowRegistry(Agent& agent);
  void KillAll(Agent& agent);
  void CheckProgress();
  void Complete(const Agent& agent);

  Context& context_;
  Offers& offers_;
  Agents& agents_;
  std::set<std::string> draining_;      // Ids of registered agents.
  std::multiset<std::string> writing_;  // Ids with a registry write under way.
  io::Timer progress_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_DRAINS_H_
