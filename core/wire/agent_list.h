// Two extensions of the scheduler API for tasks that run on every agent.

#ifndef QUORATE_CORE_WIRE_AGENT_LIST_H_
#define QUORATE_CORE_WIRE_AGENT_LIST_H_

namespace quorate::wire {

// The master answers a MESSAGE call with this executor id and an empty agent id
// by a MESSAGE event with the same ids. Its data is a partial Event.Offers,
// with an offer without resources for each connected agent that is not
// suspected. A deactivated agent has an unavailability without an end.
inline constexpr char kAgentList[] = "quorate/agent-list";

// A drain kills a task with this label after all tasks without it have ended.
inline constexpr char kDrainLastLabel[] = "quorate/drain-last";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_WIRE_AGENT_LIST_H_
