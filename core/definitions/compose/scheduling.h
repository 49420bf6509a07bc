// The keys that say how many instances a service has, where and when they run.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_SCHEDULING_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_SCHEDULING_H_

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// Sets the mode, the instances, the resources and the constraints.
void TranslateScheduling(const Context& context, const Field& service,
                         App& app);

// Restarts and upgrades. These depend on all other parts of `app`.
void TranslatePolicies(const Context& context, const Field& service, App& app);

// Whether an item of `devices` is a name such as nvidia.com/gpu=all.
bool IsGpuDevice(const Node& device);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_SCHEDULING_H_
