// How full a file system is, in bytes and in inodes.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_DISK_SPACE_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_DISK_SPACE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "io/disk.h"

namespace quorate::agent {

// The amount of one of the two.
struct DiskSupply {
  enum class Unit { kBytes, kInodes };

  Unit unit = Unit::kBytes;
  uint64_t free = 0;
  uint64_t total = 0;  // 0 if there is no limit.

  double ShareUsed() const;
  // Tasks are launched only while this much is free.
  uint64_t Minimum() const;
  // Returns "12 MB" or "12 inodes".
  std::string Format(uint64_t amount) const;
  // Returns "/work has 0 MB of 64 MB free".
  std::string Describe(const std::string& path) const;
};

struct DiskSpace {
  // A full disk must regain this multiple of its minimum, so that it does not
  // flap.
  static constexpr uint64_t kRecoveryFactor = 2;

  // Measures the file system of `path`. It blocks.
  static absl::StatusOr<DiskSpace> Of(io::Disk& disk, const std::string& path);

  // Returns the share of the fuller supply, or 1 if launches may be waiting for
  // space.
  double ShareUsed() const;
  // Returns a supply that has less than `factor` times its minimum, or null.
  const DiskSupply* Shortage(uint64_t factor = 1) const;

  DiskSupply bytes;
  DiskSupply inodes;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_DISK_SPACE_H_
