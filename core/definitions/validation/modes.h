// The rules for the labels of spec/modes.h.

#ifndef QUORATE_CORE_DEFINITIONS_VALIDATION_MODES_H_
#define QUORATE_CORE_DEFINITIONS_VALIDATION_MODES_H_

#include "core/definitions/validation/scope.h"

namespace quorate::marathon {

// `scope` is that of the whole definition.
void ValidateModes(const Scope& scope);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_VALIDATION_MODES_H_
