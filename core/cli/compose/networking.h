// A service's networks, its names on them, and its published ports.

#ifndef QUORATE_CORE_CLI_COMPOSE_NETWORKING_H_
#define QUORATE_CORE_CLI_COMPOSE_NETWORKING_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/cli/compose/app.h"

namespace quorate::cli::compose {

void TranslateNetworks(const Context& context, const Field& service, App& app);
// Follows TranslateNetworks.
void TranslatePorts(const Context& context, const Field& service, App& app);

// Adds a port that the load balancers serve only under its host names. `labels`
// lack their prefix HAPROXY_n_.
void AddRoutedPort(const std::string& name, int64_t target,
                   std::map<std::string, std::string> labels, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_CLI_COMPOSE_NETWORKING_H_
