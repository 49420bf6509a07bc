// The keys that describe a service's process and its container.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_PROCESS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_PROCESS_H_

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

void TranslateProcess(const Context& context, const Field& service, App& app);

// The keys that a pre_start step has too. They replace what `app` has.
void TranslateCommand(const Field& service, const Field& step, App& app);
void TranslateEnvironment(const Context& context, const Field& environment,
                          App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_PROCESS_H_
