// What decides the advice for a volume on a silent host, or a diverged copy.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_ROUTES_WAY_BACK_H_
#define QUORATE_CORE_MARATHON_VOLUMES_ROUTES_WAY_BACK_H_

#include <string>

#include "core/marathon/http/call.h"

namespace quorate::answers {
class Volume;
}  // namespace quorate::answers

namespace quorate::marathon::handlers {

// Adds it to an entry of the list of volumes. `volume` is a named volume or an
// app, and `copy` the id of a copy or a reservation.
void PutWayBack(const Call& call, const std::string& volume,
                const std::string& copy, answers::Volume& out);

// The advice for a service for which HasLostAllReplicas holds.
std::string WayBackOfReplicas(const Call& call, const RunSpec& service);

}  // namespace quorate::marathon::handlers

#endif  // QUORATE_CORE_MARATHON_VOLUMES_ROUTES_WAY_BACK_H_
