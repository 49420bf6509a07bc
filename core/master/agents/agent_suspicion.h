// Finds silent agents within seconds, for the frameworks that ask for it (see
// core/protocol/wire/suspected_agents.h). A suspected agent is not offered.
// Nothing else changes: it keeps its tasks, and AgentHealth decides when it is
// unreachable.
//
// Silence is counted in rounds, so a stall of the master adds at most one.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_SUSPICION_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_SUSPICION_H_

#include <cstddef>

#include "core/master/offers/offers.h"
#include "core/master/state/context.h"

namespace quorate::master {

class AgentSuspicion {
 public:
  // Both arguments outlive this object.
  AgentSuspicion(Context& context, Offers& offers);

  // Call this when the master leads and knows its recovered agents.
  void Start();

 private:
  void ScheduleRound();
  void RunRound();
  // Pings the agent, and returns whether it has been silent for too long.
  bool Probe(Agent& agent);
  void SetSuspected(Agent& agent, bool suspected);
  void CountRecoveryRound();

  Context& context_;
  Offers& offers_;
  bool probing_ = false;
  size_t suspected_ = 0;
  // The number of recovered agents in the previous round.
  size_t recovered_ = 0;
  // For how many rounds they have been missing; it stops at the limit.
  int recovery_rounds_ = 0;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_SUSPICION_H_
