// Decides when an agent is unreachable: it has missed too many pings, or has
// not reregistered in time. Such an agent is first scheduled, and waits for the
// rate limits. If it responds meanwhile, it is not marked unreachable.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_HEALTH_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_HEALTH_H_

#include <set>
#include <string>

#include "core/master/state/context.h"
#include "core/master/state/rate_limiter.h"

namespace quorate::master {

class AgentHealth {
 public:
  class Delegate {
   public:
    virtual ~Delegate() = default;
    // True while a registry write that removes the agent is pending.
    virtual bool IsLeaving(const std::string& id) const = 0;
    // True while a reregistration of the agent waits for the registry.
    virtual bool IsReregistering(const std::string& id) const = 0;
    // The rate limits have let the agent pass. May be called from inside
    // ScheduleUnreachable, and may remove the agent from the cluster.
    virtual void MarkUnreachable(const std::string& id,
                                 const std::string& reason) = 0;
  };

  // Both arguments outlive this object.
  AgentHealth(Context& context, Delegate& delegate);

  // Pings the agent now and after each --agent_ping_timeout. A disconnected
  // agent misses its pings too.
  void Ping(const std::string& id);
  // Clears the agent's missed pings and calls CancelUnreachable.
  void OnPong(Agent& agent);

  // Gives a disconnected agent --agent_reregister_timeout to come back.
  void AwaitLink(Agent& agent);
  // Restarts the pings and, if the agent is disconnected, calls AwaitLink.
  void RestartTimeouts(Agent& agent);

  // Has the agent marked unreachable as soon as the rate limits allow. Does
  // nothing if the agent is scheduled already, leaving or reregistering.
  // `reason` completes the sentence "The agent ...".
  void ScheduleUnreachable(const std::string& id, const std::string& reason);
  // Does nothing unless the agent is waiting for a rate limit.
  void CancelUnreachable(const std::string& id);

 private:
  bool EndsTasks(const std::string& id) const;

  Context& context_;
  Delegate& delegate_;
  // The agents that wait for one of the two rate limits.
  std::set<std::string> scheduled_;
  RateLimiter removals_;      // --agent_removal_rate_limit
  RateLimiter unreachables_;  // --agent_unreachable_rate_limit
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_HEALTH_H_
