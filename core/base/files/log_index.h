// The index of a rotated log. It gives each byte a position in the whole
// stream, which a reader can keep while the files are renamed.
//
// The index of NAME is the file .NAME.index beside it. A log without one has
// never been rotated. The writer replaces the index atomically, once before it
// renames the files and once after it has created the new NAME. So a reader
// that finds the same index before and after its reads, with `rotating` unset,
// has read the right files.

#ifndef QUORATE_CORE_BASE_FILES_LOG_INDEX_H_
#define QUORATE_CORE_BASE_FILES_LOG_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::files {

// Enough for 1000 files.
inline constexpr size_t kMaxLogIndexBytes = 32 << 10;

struct LogIndex {
  // A task can write to the index. Malformed text gives the default index.
  static LogIndex Parse(absl::string_view text);
  std::string ToString() const;

  bool operator==(const LogIndex&) const = default;

  // The positions of the first bytes of NAME, NAME.1 and so on. Not empty, and
  // strictly descending.
  std::vector<uint64_t> starts = {0};
  bool rotating = false;
};

// `log` is the path of NAME and contains a '/'.
std::string LogIndexPath(absl::string_view log);
// `log` itself for the age 0, and otherwise "`log`.`age`".
std::string RotatedLogPath(absl::string_view log, size_t age);

}  // namespace quorate::files

#endif  // QUORATE_CORE_BASE_FILES_LOG_INDEX_H_
