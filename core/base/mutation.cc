#include "core/base/mutation.h"

namespace quorate {

// This definition is weak: enable_mutation.cc replaces it at link time.
__attribute__((weak)) bool Mutated(Bug) { return false; }

}  // namespace quorate
