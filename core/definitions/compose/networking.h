// A service's networks, its names on them, and its published ports.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_NETWORKING_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_NETWORKING_H_

#include <string>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

void TranslateNetworks(const Context& context, const Field& service, App& app);
// Follows TranslateNetworks.
void TranslatePorts(const Context& context, const Field& service, App& app);

// Adds a port that the load balancers serve only under its host names.
void AddRoutedPort(const std::string& name, ServiceRoute route, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_NETWORKING_H_
