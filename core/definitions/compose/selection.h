// Chooses the services to deploy, by their profiles or their names.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_SELECTION_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_SELECTION_H_

#include <map>
#include <set>
#include <string>

#include "core/definitions/compose/project.h"

namespace quorate::cli::compose {

std::set<std::string> SelectServices(const Project& project,
                                     const LoadOptions& options,
                                     Report& report);

// The services that `service` names in `depends_on` and `links`, and where.
std::map<std::string, const Node*> DependenciesOf(const Node& service);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_SELECTION_H_
