// The offer operations that make, resize and undo the reservation of an
// instance.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_RESERVE_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_RESERVE_H_

#include <string>

#include "core/marathon/planning/matcher.h"
#include "core/marathon/planning/tasks/launch.h"
#include "core/marathon/state/reservation.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

using Operations =
    google::protobuf::RepeatedPtrField<mesos::v1::Offer::Operation>;

// Appends a RESERVE of all of `allocation` and a CREATE of its volumes, and
// changes `allocation` into their result, on which a launch can follow.
void BuildReserve(const RunSpec& spec, const std::string& instance_id,
                  const LaunchSettings& settings, Allocation& allocation,
                  Operations* operations);

// Appends the operations that make what `offer` has reserved for `reservation`
// exactly what `spec` needs, takes the additions from `offer`, and puts the
// outcome into `resized`. Reserved ports are kept where possible. If something
// is lacking, returns the reasons, and the three outputs must be discarded.
Rejections BuildResize(const RunSpec& spec, const Reservation& reservation,
                       const LaunchSettings& settings, OpenOffer& offer,
                       ResourceList* resized, Operations* operations);

// Appends a DESTROY of the volumes in `reserved`, and an UNRESERVE of it all.
void BuildRelease(const ResourceList& reserved, Operations* operations);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_RESERVE_H_
