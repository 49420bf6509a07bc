// The keys of the Compose specification that the translation does not read.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_UNSUPPORTED_KEYS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_UNSUPPORTED_KEYS_H_

#include "core/definitions/compose/field.h"

namespace quorate::cli::compose {

// Warns about a key that a service can do without, and refuses one that it
// cannot. False if the key is neither.
bool ReportIfUnsupported(const Field& field);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_UNSUPPORTED_KEYS_H_
