// The load and memory of the machine, for monitoring.

#ifndef QUORATE_IO_SYSTEM_H_
#define QUORATE_IO_SYSTEM_H_

#include <cstdint>
#include <optional>
#include <string>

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

// Counts from an arbitrary time.
struct Traffic {
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
};

struct SystemUsage {
  // The time that all CPUs have used since the machine started.
  double cpu_seconds = 0;
  uint64_t memory_bytes = 0;  // Without the caches that the kernel can drop.
  std::optional<Traffic> traffic;
};

// As df counts: blocks that only root may take are in neither number.
struct DiskUsage {
  uint64_t used_bytes = 0;
  uint64_t available_bytes = 0;
};

class System {
 public:
  virtual ~System() = default;

  // Does not block.
  virtual absl::StatusOr<SystemStats> Stats() const = 0;

  // These do not block either, and return nothing if it cannot be measured.
  virtual std::optional<SystemUsage> Used() const { return std::nullopt; }
  // The traffic of the container whose first process is `pid`, if it has its
  // own network.
  virtual std::optional<Traffic> ContainerTraffic(int64_t /*pid*/) const {
    return std::nullopt;
  }

  // Of the file system that holds `path`. It blocks, so call it on a work
  // queue.
  virtual std::optional<DiskUsage> DiskUsed(const std::string& /*path*/) const {
    return std::nullopt;
  }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_SYSTEM_H_
