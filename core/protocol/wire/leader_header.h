// The part of an agent's answer to GET /health that masters read.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_LEADER_HEADER_H_
#define QUORATE_CORE_PROTOCOL_WIRE_LEADER_HEADER_H_

namespace quorate::wire {

// Has the leader's host name, or is empty while no master announces one to the
// agent.
inline constexpr char kLeaderHeader[] = "Quorate-Leader";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_LEADER_HEADER_H_
