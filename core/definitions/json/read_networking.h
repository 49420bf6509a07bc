// Converts the three generations of an app's networking fields to the current
// one: `ports`; `ipAddress`, `docker.network` and `docker.portMappings`; and
// `networks` with `portDefinitions` or `container.portMappings`.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_READ_NETWORKING_H_
#define QUORATE_CORE_DEFINITIONS_JSON_READ_NETWORKING_H_

#include "core/definitions/json/field.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// Sets the networks and ports of the app `spec`, whose container has been read
// already. Adds a Mesos container if the network needs one.
void ReadAppNetworking(const Field& field, RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_READ_NETWORKING_H_
