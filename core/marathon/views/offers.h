// A Mesos offer as the launch queue shows it.

#ifndef QUORATE_CORE_MARATHON_VIEWS_OFFERS_H_
#define QUORATE_CORE_MARATHON_VIEWS_OFFERS_H_

#include "core/marathon/json/object.h"

namespace mesos::v1 {
class Offer;
}

namespace quorate::marathon {

void WriteOffer(const mesos::v1::Offer& offer, ObjectWriter& out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VIEWS_OFFERS_H_
