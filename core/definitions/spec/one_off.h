// The container of `mesos run`: a short-lived copy of a service that only
// idles, while the user's command runs in a session inside it.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_ONE_OFF_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_ONE_OFF_H_

#include <string>

#include "core/definitions/spec/service.h"

namespace quorate::marathon {

inline constexpr char kOneOffLabel[] = "QUORATE_ONE_OFF";

bool IsOneOff(const RunSpec& spec);

// The copy has the image, variables, networks and volumes of `service`, which
// must have a container. It has none of its ports, names and checks, and gets
// no requests. `suffix` is appended to the id.
Service OneOffOf(const Service& service, const std::string& suffix);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_ONE_OFF_H_
