// Reads the lines of a rotated log with their times, and filters them:
// /files/read with lines=true.

#ifndef QUORATE_CORE_BASE_FILES_LOG_LINES_H_
#define QUORATE_CORE_BASE_FILES_LOG_LINES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/files/download.h"
#include "io/clock.h"
#include "io/disk.h"

namespace quorate::files {

// The size of a result. A longer line is returned in pieces.
inline constexpr uint64_t kMaxLinesBytes = 256 << 10;

// Positions count from the stream's first byte (log_index.h). A line has the
// time of its first byte, in milliseconds since 1970.
struct LineQuery {
  std::optional<uint64_t> offset;
  // Begins this many matching lines before `offset`, or else before the end.
  std::optional<uint64_t> tail;
  std::optional<uint64_t> since;
  std::optional<uint64_t> until;  // Exclusive.
  std::string search;             // In either case.
  uint64_t length = kMaxLinesBytes;
  bool whole = false;  // Holds back a last line that has no end yet.
};

struct LinePage {
  // Consecutive lines of one time, with their line ends.
  struct Lines {
    uint64_t offset = 0;
    int64_t time_ms = 0;
    // The file has no times, and this is the time of its last change.
    bool estimated = false;
    std::string data;
  };

  std::vector<Lines> lines;
  uint64_t offset = 0;  // Where the scan has begun.
  uint64_t next = 0;    // The offset for the next query.
  bool more = false;    // False if the scan has reached the end, or `until`.
  uint64_t tail = 0;    // The lines that the next query must still go back.
  uint64_t begin = 0;   // Of all output that is kept.
  uint64_t end = 0;
};

// Returns InvalidArgument with the text of a 400 response. Leaves `whole`
// unset.
absl::StatusOr<LineQuery> ParseLineQuery(
    const std::map<std::string, std::string>& query);

// Scans a bounded number of bytes. Has the errors of ReadRotatedLog, and
// blocks.
absl::StatusOr<LinePage> ReadLogLines(io::Disk& disk, const Attached& log,
                                      const LineQuery& query, io::WallTime now);

}  // namespace quorate::files

#endif  // QUORATE_CORE_BASE_FILES_LOG_LINES_H_
