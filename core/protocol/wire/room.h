// An extension of the scheduler API, by which the master makes room for tasks
// that no offer fits.
//
// A framework reports what has waited. The master, which knows what runs where,
// proposes agents, and the framework, which knows the task's constraints,
// chooses one. The master then asks the batch frameworks to keep off that
// agent, and perhaps to stop preemptible tasks. It never kills a task itself.
//
// Both directions use MESSAGE with an empty agent id, which other masters drop.
// Nothing is stored: reports and holds lapse unless they are repeated.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_ROOM_H_
#define QUORATE_CORE_PROTOCOL_WIRE_ROOM_H_

#include <chrono>
#include <cstddef>

namespace quorate::wire {

// The executor id of the messages.
inline constexpr char kRoom[] = "quorate/room";
// A label in the FrameworkInfo of a framework whose tasks end by themselves,
// and which honours holds.
inline constexpr char kBatchFramework[] = "quorate/batch";

inline constexpr size_t kMaxRoomRequests = 1000;
inline constexpr size_t kMaxRoomReportBytes = 1 << 20;
inline constexpr std::chrono::seconds kRoomLease{10};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_ROOM_H_
