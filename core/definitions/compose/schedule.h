// The key `x-schedule`, which makes a service a job.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_SCHEDULE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_SCHEDULE_H_

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// Follows TranslateScheduling. The other parts of the translation then treat a
// job as a service that runs once.
void TranslateSchedule(const Context& context, const Field& service, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_SCHEDULE_H_
