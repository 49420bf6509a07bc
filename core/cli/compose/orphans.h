// Decides on the deployed apps of a project that a translation has left out.

#ifndef QUORATE_CORE_CLI_COMPOSE_ORPHANS_H_
#define QUORATE_CORE_CLI_COMPOSE_ORPHANS_H_

#include "core/cli/compose/app.h"
#include "core/cli/compose/traefik.h"

namespace quorate::cli::compose {

// Sets `context.result.group` if an app must be deleted.
void PlanDeletions(const Context& context, const Traefik& traefik);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_CLI_COMPOSE_ORPHANS_H_
