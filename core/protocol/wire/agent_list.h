// Two extensions of the scheduler API about agents.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_AGENT_LIST_H_
#define QUORATE_CORE_PROTOCOL_WIRE_AGENT_LIST_H_

namespace quorate::wire {

// The master answers a MESSAGE call with this executor id and an empty agent id
// by a MESSAGE event with the same ids. Its data is an AgentList.
inline constexpr char kAgentList[] = "quorate/agent-list";
// The data of a call that asks for a detailed list.
inline constexpr char kDetailedAgentList[] = "detailed";

// A drain kills a task with this label after all tasks without it have ended.
inline constexpr char kDrainLastLabel[] = "quorate/drain-last";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_AGENT_LIST_H_
