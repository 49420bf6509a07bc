// What full disks leave of a leader's ability to write.
//
// A member whose disk is full still votes into its journal, whose files were
// allocated in advance. That room is called the reserve here.

#ifndef QUORATE_CORE_LOG_NODE_WRITE_ROOM_H_
#define QUORATE_CORE_LOG_NODE_WRITE_ROOM_H_

#include <cstdint>
#include <string>

#include "core/log/log_node.h"

namespace quorate::log {

struct WriteRoom {
  enum class Kind {
    // A quorum has space, or too few members answer even with the full ones.
    kNotLimited,
    kReserve,  // Every quorum depends on a reserve.
    kNone,     // Every quorum has a member that has used up its reserve.
  };
  Kind kind = Kind::kNotLimited;
  // The members without space or contact: "10.0.0.1:5050: disk full; ...".
  std::string members;
};

// `status` is that of the leader at `address`.
WriteRoom WriteRoomOf(const LogStatus& status, const std::string& address);

// The bytes that a leader may append at a time to a reserve.
inline uint64_t MaxBytesOnReserve(const LogOptions& options) {
  return options.segment_bytes / 32;
}

// An entry that does not fit cannot be taken back, so a member reports its
// reserve as used up while this much is left: its report may be one entry old.
// However small that entry is, it can cost four writes of two blocks each.
inline uint64_t LeastUsableReserve(const LogOptions& options) {
  constexpr uint64_t kWritesOfEntryBytes = 32 << 10;
  return 2 * MaxBytesOnReserve(options) + kWritesOfEntryBytes;
}

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_WRITE_ROOM_H_
