// An extension of the scheduler API, by which the master has Marathon do its
// part of a drain or of a host's removal.
//
// The master repeats a request until the report says that nothing is left, so
// either side may fail over. A request names the principal that started the
// operation, and Marathon does only what that principal may do in its own API.
//
// Both directions use MESSAGE with an empty agent id, which no executor has.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_EVACUATION_H_
#define QUORATE_CORE_PROTOCOL_WIRE_EVACUATION_H_

namespace quorate::wire {

// The executor id of the messages, and a label in the FrameworkInfo of a
// framework that answers them.
inline constexpr char kEvacuation[] = "quorate/evacuation";

// The master reads at most this many entries of each list of text in a report.
inline constexpr int kMaxEvacuationLines = 50;

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_EVACUATION_H_
