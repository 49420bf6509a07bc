// For tests: chooses which bug is planted.

#ifndef QUORATE_CORE_BASE_ENABLE_MUTATION_H_
#define QUORATE_CORE_BASE_ENABLE_MUTATION_H_

#include "core/base/mutation.h"

namespace quorate {

// Plants `bug`, in place of an earlier one; kNone removes it.
void EnableMutation(Bug bug);

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_ENABLE_MUTATION_H_
