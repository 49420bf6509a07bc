// The health check with the protocol IMAGE.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_IMAGE_CHECK_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_IMAGE_CHECK_H_

#include <algorithm>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// Such a check passes at once if the image has no HEALTHCHECK, so it does not
// prove that an instance serves.
inline bool HasImageCheck(const RunSpec& spec) {
  return spec.app() && std::ranges::count(spec.app()->health_checks,
                                          HealthCheckSpec::Protocol::kImage,
                                          &HealthCheckSpec::protocol) > 0;
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_IMAGE_CHECK_H_
