// The named volumes in Marathon's list of volumes.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_ROUTES_NAMED_VOLUMES_H_
#define QUORATE_CORE_MARATHON_VOLUMES_ROUTES_NAMED_VOLUMES_H_

#include <string>

#include "core/marathon/http/call.h"

namespace quorate::answers {
class Volume;
}  // namespace quorate::answers

namespace quorate::marathon::handlers {

// Whether the volume in the path may be created on that agent.
absl::Status CheckCreation(const Call& call, const std::string& agent_id);
// Fails while a connected agent may have a volume that this leader lacks.
absl::Status CheckAllAreHeard(const Call& call);

void WriteVolumeCopy(const Call& call, const VolumeCopy& copy,
                     answers::Volume& out);

// Writes the latest measurement of a volume of either kind, and begins a new
// one if the request has usage=true.
void PutVolumeUsage(const Call& call, const Agent& agent, const std::string& id,
                    answers::Volume& out);

}  // namespace quorate::marathon::handlers

#endif  // QUORATE_CORE_MARATHON_VOLUMES_ROUTES_NAMED_VOLUMES_H_
