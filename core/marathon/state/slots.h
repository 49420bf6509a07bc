// Each instance of a Compose service has a slot, counted from 1, which passes
// to its replacement. The slot gives it its host name, and the files that its
// predecessor has left on the agent. Unlike an index, it has no influence on
// the order of launches and kills.

#ifndef QUORATE_CORE_MARATHON_STATE_SLOTS_H_
#define QUORATE_CORE_MARATHON_STATE_SLOTS_H_

#include <map>
#include <string>

#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// The slot for an instance that is about to join `workload`, or 0 for none.
int ChooseSlot(const Workload& workload, const Instance& instance);

// A replica that has changed an uploaded file stays on that agent, as one with
// a volume does. Returns the ids of those agents, by slot. It is empty for a
// service with volumes, whose replicas follow those.
std::map<int, std::string> HomesBySlot(const Workload& workload);
// Those of them whose slots wait for an instance.
std::map<int, std::string> VacantHomes(const Workload& workload);
// Marathon learns what has become of such an agent by reconciling a task that
// does not exist. Its id is this prefix and the agent's id.
inline constexpr char kHomeProbe[] = "home-on-";
// True if `instance` is such a replica.
bool StaysWithItsFiles(const Workload& workload, const Instance& instance);
// The path of a changed upload that the service has only on this agent, or "".
std::string ChangedFileOn(const Workload& workload,
                          const std::string& agent_id);

// Returns PROJECT-SERVICE-SLOT, or "" without a slot or on the host's network.
// The definition's own host name takes precedence on the agent.
std::string HostnameOf(const Instance& instance);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_SLOTS_H_
