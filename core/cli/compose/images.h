// A service's image, and how it is built.

#ifndef QUORATE_CORE_CLI_COMPOSE_IMAGES_H_
#define QUORATE_CORE_CLI_COMPOSE_IMAGES_H_

#include "core/cli/compose/app.h"

namespace quorate::cli::compose {

void TranslateImage(const Context& context, const Field& service, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_CLI_COMPOSE_IMAGES_H_
