// A Mesos offer as the launch queue shows it.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_OFFERS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_OFFERS_H_

#include <string>
#include <vector>

#include "core/definitions/json/object.h"
#include "core/marathon/state/workload.h"

namespace mesos::v1 {
class Offer;
}

namespace quorate::marathon {

void WriteOffer(const mesos::v1::Offer& offer, ObjectWriter& out);

// The constraints that the agent of `unused` fails now. `workload` is queued.
std::vector<Constraint> UnfulfilledConstraints(const Workload& workload,
                                               const UnusedOffer& unused);

// Names each constraint that excludes agents, and each resource that offers
// lack with its amounts. Empty unless `workload` waits for offers.
std::vector<std::string> Shortfalls(const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_OFFERS_H_
