#include "core/base/mutation.h"

namespace quorate {

// Weak: a test's strong definition takes its place at link time.
__attribute__((weak)) bool Mutated(Bug) { return false; }

}  // namespace quorate
