#include "core/base/files/log_index.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::files {
namespace {

constexpr absl::string_view kRotating = "rotating ";
// Positions stay exact in JavaScript, and cannot overflow when a size is added.
constexpr uint64_t kMaxStart = uint64_t{1} << 52;

}  // namespace

LogIndex LogIndex::Parse(absl::string_view text) {
  LogIndex index{.starts = {},
                 .rotating = absl::ConsumePrefix(&text, kRotating)};
  if (!absl::ConsumeSuffix(&text, "\n")) return {};
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    uint64_t start = 0;
    if (!absl::SimpleAtoi(word, &start) ||
        start >= (index.starts.empty() ? kMaxStart : index.starts.back())) {
      return {};
    }
    index.starts.push_back(start);
  }
  return index;
}

std::string LogIndex::ToString() const {
  return absl::StrCat(rotating ? kRotating : "", absl::StrJoin(starts, " "),
                      "\n");
}

std::string LogIndexPath(absl::string_view log) {
  const size_t name = log.rfind('/') + 1;
  return absl::StrCat(log.substr(0, name), ".", log.substr(name), ".index");
}

std::string RotatedLogPath(absl::string_view log, size_t age) {
  return age == 0 ? std::string(log) : absl::StrCat(log, ".", age);
}

}  // namespace quorate::files
