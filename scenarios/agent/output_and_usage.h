// What a user reads from an idle agent at the end of Swarm.Agent.

#ifndef QUORATE_SCENARIOS_AGENT_OUTPUT_AND_USAGE_H_
#define QUORATE_SCENARIOS_AGENT_OUTPUT_AND_USAGE_H_

#include "io/random.h"
#include "sim/tests/agent/agent_world.h"

namespace quorate::scenarios {

// The merged lines of random, rotated logs are exactly those that the filters
// select, in the order of their times, also beside a host that is silent.
void CheckMergedLogs(sim::AgentWorld& w, io::Random& random);

// The history of a service's usage outlasts its task and a crash of the agent.
void CheckUsageHistory(sim::AgentWorld& w);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_OUTPUT_AND_USAGE_H_
