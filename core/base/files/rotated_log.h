// Reads a log and its rotated files as one stream (log_index.h).

#ifndef QUORATE_CORE_BASE_FILES_ROTATED_LOG_H_
#define QUORATE_CORE_BASE_FILES_ROTATED_LOG_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/files/download.h"
#include "core/base/files/files.h"
#include "io/clock.h"
#include "io/disk.h"

namespace quorate::files {

// Reads as Range::rotated describes. Returns Aborted if a rotation interferes;
// the caller should try again soon. Blocks, so run it on a WorkQueue.
absl::StatusOr<Content> ReadRotatedLog(io::Disk& disk, const Attached& log,
                                       std::optional<uint64_t> offset,
                                       uint64_t length, io::WallTime now);

// The steps of ReadRotatedLog. The first passes LogIndex::starts to `read`, and
// returns Aborted if what that has read is void.
absl::Status BetweenRotations(
    io::Disk& disk, const Attached& log, io::WallTime now,
    const std::function<void(const std::vector<uint64_t>& starts)>& read);
absl::StatusOr<Content> ReadLogParts(io::Disk& disk, const Attached& log,
                                     const std::vector<uint64_t>& starts,
                                     std::optional<uint64_t> offset,
                                     uint64_t length);

absl::StatusOr<std::unique_ptr<io::File>> OpenAttached(io::Disk& disk,
                                                       const Attached& file);

}  // namespace quorate::files

#endif  // QUORATE_CORE_BASE_FILES_ROTATED_LOG_H_
