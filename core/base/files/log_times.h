// The times of a log file, which stand beside it so that the log stays plain
// text. The times of NAME are in .NAME.times, and those of NAME.1 in
// .NAME.1.times.
//
// The file is a sequence of marks, each of which dates the bytes from its
// offset on. A mark is two varints, each increased by 1 so that it has no zero
// byte. They count from the previous mark, or from 0 if a zero byte precedes
// them. A reader can therefore begin anywhere, a torn write spoils one mark,
// and a mark usually takes three bytes.
//
// The writer appends a mark before the bytes that it dates.

#ifndef QUORATE_CORE_BASE_FILES_LOG_TIMES_H_
#define QUORATE_CORE_BASE_FILES_LOG_TIMES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::files {

// Any piece of an intact file that is this long has a whole absolute mark.
inline constexpr size_t kMarkSearchBytes = 512;

struct TimeMark {
  uint64_t offset = 0;
  int64_t time_ms = 0;  // Since 1970.

  bool operator==(const TimeMark&) const = default;
};

class MarkEncoder {
 public:
  // Returns the bytes to append, which are none if the time has not changed.
  std::string Encode(TimeMark mark);

 private:
  TimeMark last_;
  size_t run_bytes_ = 0;  // Since the last zero byte; 0 before the first.
};

// Returns the whole marks after the first zero byte. A task can write to the
// file, so they may be in any order.
std::vector<TimeMark> DecodeMarks(absl::string_view bytes);

// `log` is the path of NAME or of a rotated file, and contains a '/'.
std::string LogTimesPath(absl::string_view log);

}  // namespace quorate::files

#endif  // QUORATE_CORE_BASE_FILES_LOG_TIMES_H_
