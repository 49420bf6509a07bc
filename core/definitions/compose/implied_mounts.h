// The mounts that a service gets without listing them.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_IMPLIED_MOUNTS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_IMPLIED_MOUNTS_H_

#include <string>
#include <vector>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// The name of the volume for a mount without a source.
std::string AnonymousVolumeName(const App& app, const std::string& target);

// Whether each instance of `app` can have anonymous volumes of its own.
bool CanHaveAnonymousVolumes(const App& app);

// Gives each VOLUME of the image that nothing mounts an anonymous volume, or
// refuses the service. The agent guards those of an image that is not resolved,
// or is edited later.
void AddImageVolumes(const Context& context, const Field& service, App& app);

// Gives each replica its own copy of the anonymous volumes that were added.
void ReplicateAnonymousVolumes(App& app);

// The mounts of the service that `item` of `volumes_from` names.
std::vector<Mount> MountsOfDonor(const Context& context, const Field& item);

// Returns the name of the pin for a service with host paths. That is `usual`,
// unless its agent lacks the paths and another agent has them.
std::string PinWithHostPaths(const Context& context, const App& app,
                             const std::string& usual);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_IMPLIED_MOUNTS_H_
