// The `build` of a service.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_BUILDS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_BUILDS_H_

#include <string>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// The service whose `build` makes the image of `service`, or "".
std::string BuilderOf(const Context& context, const Field& service);

// Adds the build of the service `name` to the result, after those that it
// needs. Returns its repository.
std::string AddBuild(const Context& context, const std::string& name);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_BUILDS_H_
