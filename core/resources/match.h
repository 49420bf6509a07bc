// Chooses the resources of a task from an offer.

#ifndef QUORATE_CORE_RESOURCES_MATCH_H_
#define QUORATE_CORE_RESOURCES_MATCH_H_

#include "core/resources/resources.h"

namespace quorate {

struct ResourceMatch {
  // A part of the offer, with its reservations.
  Resources taken;
  // What the offer lacks; empty if `taken` satisfies the request.
  Resources missing;
};

// A request for plain unreserved resources is served from reserved ones first
// and then from unreserved ones, but never from volumes, special disks or
// revocable resources. Any other request must be in the offer as it is.
// Neither argument has allocation marks.
ResourceMatch MatchResources(const Resources& offered, const Resources& wanted);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_MATCH_H_
