// An extension of the scheduler API, by which a framework learns of a silent
// agent long before that agent is unreachable.
//
// A framework asks for it with a label in its FrameworkInfo. The master then
// sends it a MESSAGE event every two seconds. The event has an empty agent id,
// which no executor's message has. Its data lists the ids of all suspected
// agents, separated by spaces. Other masters ignore the label.

#ifndef QUORATE_CORE_WIRE_SUSPECTED_AGENTS_H_
#define QUORATE_CORE_WIRE_SUSPECTED_AGENTS_H_

namespace quorate::wire {

// The key of the label, and the executor id of the events.
inline constexpr char kSuspectedAgents[] = "quorate/suspected-agents";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_WIRE_SUSPECTED_AGENTS_H_
