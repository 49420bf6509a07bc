// The keys of a service whose replicas have their own data.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_REPLICAS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_REPLICAS_H_

#include <string>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// Like PathOfEntry for an entry of `volumes`, whose name may have Swarm's
// placeholders. The result keeps {{.Task.Slot}}.
std::string PathOfVolume(const Context& context, const Field& entry,
                         const App& app);
// Whether a volume with the name `given` has this path in a service or replica.
bool IsPathOfVolume(const Project& project, const std::string& given,
                    const std::string& path);
bool NamesSlot(const std::string& text);
// True if the service mounts a volume whose name has {{.Task.Slot}}.
bool HasVolumePerReplica(const Context& context, const Field& service);

// The key x-primary.
void TranslatePrimaryCheck(const Field& field, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_REPLICAS_H_
