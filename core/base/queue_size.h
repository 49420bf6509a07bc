// The size of a queue or buffer, and the limit that its owner enforces. The
// simulator inspects all of them to verify that they stay bounded.

#ifndef QUORATE_CORE_BASE_QUEUE_SIZE_H_
#define QUORATE_CORE_BASE_QUEUE_SIZE_H_

#include <cstddef>

namespace quorate {

struct QueueSize {
  const char* name = "";  // Points to a string literal.
  size_t size = 0;
  size_t limit = 0;
  // True if the queue fills up to its limit by design, as a history does. Any
  // other queue that keeps growing under a constant load has a leak.
  bool fills = false;
};

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_QUEUE_SIZE_H_
