// The API's views of the status of pods.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_PODS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_PODS_H_

#include "core/definitions/json/object.h"
#include "core/marathon/state/state.h"
#include "io/clock.h"

namespace quorate::marathon {

void WritePodStatus(const State& state, const RunSpec& pod, io::WallTime now,
                    ObjectWriter& out);

void WritePodInstance(const Instance* instance, ObjectWriter& out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_PODS_H_
