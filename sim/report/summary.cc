#include "sim/report/summary.h"

#include <limits>

namespace quorate::sim {

Summary::Summary(const World& world)
    : world_(world),
      narrator_(
          [this](const std::string& line) {
            if (lines_.size() == kLines) lines_.pop_front();
            lines_.push_back(line);
          },
          std::numeric_limits<int>::max()) {}

void Summary::OnSpan(io::Instant when, absl::string_view subject,
                     absl::string_view name, bool begins) {
  if (!world_.failure()) narrator_.OnSpan(when, subject, name, begins);
}

std::vector<std::string> Summary::Lines() {
  narrator_.TellCut();
  std::vector<std::string> lines(lines_.begin(), lines_.end());
  if (world_.faults().total() > 0)
    lines.push_back("all faults: " + world_.faults().ToString());
  return lines;
}

}  // namespace quorate::sim
