// The counterpart of rollout.h for an app with one instance on every agent.
// An agent gets its new instance only after the old one has ended. Nothing is
// launched or killed while Workload::agents has no value.
//
// The workload stores the agents that an upgrade has vacated. Otherwise a
// version that fits nowhere would make each agent look merely full, and the
// upgrade would stop all instances.

#ifndef QUORATE_CORE_MARATHON_PLANNING_EVERY_AGENT_H_
#define QUORATE_CORE_MARATHON_PLANNING_EVERY_AGENT_H_

#include <set>
#include <string>
#include <vector>

#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// The next values of Workload::vacant and Workload::vacated.
std::set<std::string> VacantAgents(const Workload& workload);
std::set<std::string> VacatedAgents(const Workload& workload);

std::vector<Instance*> ChooseKillsOnEveryAgent(const Workload& workload);

// True if a deployment may end. Once an instance works, it does not wait for
// an absent or closed agent, nor for a full one unless it has stopped an
// instance there.
bool CoversEveryAgent(const Workload& workload, io::WallTime now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_EVERY_AGENT_H_
