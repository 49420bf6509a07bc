// The load and memory of the machine, for monitoring.

#ifndef QUORATE_IO_SYSTEM_H_
#define QUORATE_IO_SYSTEM_H_

#include <cstdint>

#include "absl/status/statusor.h"

namespace quorate::io {

struct SystemStats {
  int cpus = 0;  // Online.
  double load_1min = 0;
  double load_5min = 0;
  double load_15min = 0;
  uint64_t memory_total_bytes = 0;
  uint64_t memory_free_bytes = 0;
};

class System {
 public:
  virtual ~System() = default;

  // Does not block.
  virtual absl::StatusOr<SystemStats> Stats() const = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_SYSTEM_H_
