// Lets a test enable one of the mutations in mutation.h.

#ifndef QUORATE_CORE_BASE_ENABLE_MUTATION_H_
#define QUORATE_CORE_BASE_ENABLE_MUTATION_H_

#include "core/base/mutation.h"

namespace quorate {

// Enables `bug` in place of any earlier mutation; kNone disables it.
void EnableMutation(Bug bug);

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_ENABLE_MUTATION_H_
