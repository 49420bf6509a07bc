// A service's image, and what its name stands for.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_IMAGES_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_IMAGES_H_

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// Follows TranslateScheduling.
void TranslateImage(const Context& context, const Field& service, App& app);

// Sets the resolved image of `app` for the name that it has. `owner` is the
// service or step with the key `image`.
void ResolveImage(const Context& context, const Field& owner, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_IMAGES_H_
