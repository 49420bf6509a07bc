#include "sim/cluster/stack/transcript.h"

#include <glog/logging.h>

#include "absl/strings/str_join.h"

namespace quorate::sim::stack {

void Transcript::AddLine(const std::string& line) {
  constexpr size_t kMaxLines = 60;
  if (world_.failure()) return;
  LOG(INFO) << "user: " << line;
  const auto tenths = world_.elapsed() / 100ms;
  lines_.push_back(
      absl::StrCat("  | ", tenths / 10, ".", tenths % 10, " ", line));
  if (lines_.size() > kMaxLines) lines_.pop_front();
}

std::string Transcript::WithLines(const std::string& cause) {
  AddLine("the check fails");
  return absl::StrCat(cause, "\n", absl::StrJoin(lines_, "\n"));
}

}  // namespace quorate::sim::stack
