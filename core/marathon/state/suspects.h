// Queries about the instances of one app or pod that are suspected or
// unreachable.

#ifndef QUORATE_CORE_MARATHON_STATE_SUSPECTS_H_
#define QUORATE_CORE_MARATHON_STATE_SUSPECTS_H_

#include <string>
#include <vector>

#include "core/definitions/spec/lost_hosts.h"
#include "core/marathon/state/instance_set.h"

namespace quorate::marathon {

class State;
struct Workload;

// That of its definition, unless the launch of a Compose service has shown that
// it keeps data in a VOLUME of its image.
EarlyReplacement EarlyReplacementOf(const Instance& instance);

// The inactive instances that are only suspected. They probably still run, so
// they count toward the maximum capacity, unless their policy exempts them.
int CountSuspects(const InstanceSet& instances);

// True if any suspect is on this agent, which is no place for its replacement.
bool HasSuspectOn(const InstanceSet& instances, const std::string& agent_id);

// The expired instances that are no longer worth keeping: all of them if
// `wanted` others are available, and otherwise those beyond that number.
std::vector<Instance*> ChooseExpired(const InstanceSet& instances, int wanted);

// True for the only writer of a shared path. It is never given up, even if its
// service is stopped or deleted, because the next writer must wait for its end.
// Only the end of its task or the retirement of its agent releases the path, or
// a definition that allows a second writer.
bool HoldsSharedPath(const Workload& workload, const Instance& instance);

// A stopped or deleted service that may still write to the shared path of
// `workload`, as after a renaming; or null. The only writer of that path waits
// for it. Services that are defined to run side by side do not wait.
const Workload* FormerWriter(const State& state, const Workload& workload);

// True if the only writer of a shared path must wait for the end of a task that
// Marathon has no record of.
bool AwaitsUnknownWriter(const Workload& workload);

// True for an app's only instance if it is outdated, may still serve on a host
// that is out of reach, and has storage that its successor needs. Until that
// host answers, giving it up would gain nothing and take its routes away.
bool ServesUntilHostAnswers(const Workload& workload, const Instance& instance);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_SUSPECTS_H_
