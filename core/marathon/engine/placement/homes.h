// The home of a Compose service's instance is the agent that has the files of
// its predecessor. After a restart, a stop, or an upgrade that keeps a writable
// upload, the launch prefers that agent. If the replica has changed an upload,
// the launch waits for that agent, also while it is full, drained or silent.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_HOMES_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_HOMES_H_

#include <string>
#include <vector>

#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

// Adds the agents of the `victims` that will return to the destinations, in the
// order of their slots.
void RememberHomes(Context& context, Workload& workload,
                   std::vector<Instance*> victims);

// True if the destinations are homes. They are used in order, and are kept
// while no launch is pending.
bool ReturnsHome(const Workload& workload);

// The ids of the agents that the next launch prefers. May be empty.
std::vector<std::string> PreferredAgents(const Workload& workload);

// The ids of the agents for which one launch each must wait, because they have
// its changed uploads. An agent that the service can no longer use is omitted.
std::vector<std::string> AwaitedHomes(const State& state,
                                      const Workload& workload);

// The index for the new `instance`: that of the changed uploads on its agent,
// or else NextIndex.
int NextIndexOn(const State& state, const RunSpec& spec,
                const Instance& instance);

// Removes the destination that a launch on this agent has used up.
void UseDestination(Context& context, Workload& workload,
                    const std::string& agent_id);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_HOMES_H_
