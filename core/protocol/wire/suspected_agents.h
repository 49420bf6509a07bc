// An extension of the scheduler API, by which a framework learns of a silent
// agent long before that agent is unreachable.
//
// A framework asks for it with a label in its FrameworkInfo. The master then
// sends it a MESSAGE event every two seconds. The event has an empty agent id,
// which no executor's message has. Its data lists the ids of all suspected
// agents, separated by spaces. Other masters ignore the label.
//
// Such a framework may forget the tasks of a suspected agent, and then cannot
// ask about them. A new master therefore reports each returning agent's tasks.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_SUSPECTED_AGENTS_H_
#define QUORATE_CORE_PROTOCOL_WIRE_SUSPECTED_AGENTS_H_

#include <algorithm>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::wire {

// The key of the label, and the executor id of the events.
inline constexpr char kSuspectedAgents[] = "quorate/suspected-agents";

inline bool AsksForSuspects(const mesos::v1::FrameworkInfo& framework) {
  return std::ranges::any_of(framework.labels().labels(), [](const auto& each) {
    return each.key() == kSuspectedAgents;
  });
}

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_SUSPECTED_AGENTS_H_
