// Follows the names and addresses of joined hosts, whose agents keep their ids.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_HOST_CHANGES_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_HOST_CHANGES_H_

#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/volumes/reservations.h"

namespace quorate::marathon {

// Updates the records of volumes, and replaces the instances that were started
// at a former address, since their environment and their routes have it.
void FollowHostChanges(Context& context, Tracker& tracker,
                       Reservations& reservations);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_HOST_CHANGES_H_
