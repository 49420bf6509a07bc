// A service's `volumes`, `configs` and `secrets`. An instance may start on any
// agent, so what it writes is in a named volume, or a named volume ties it to
// the agent that has the files.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_MOUNTS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_MOUNTS_H_

#include <string>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// Follows TranslateScheduling.
void TranslateMounts(const Context& context, const Field& service, App& app);
void TranslateConfigsAndSecrets(const Context& context, const Field& service,
                                App& app);

// Whether the service mounts Docker's socket or directory.
bool NeedsDocker(const Node& service);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_MOUNTS_H_
