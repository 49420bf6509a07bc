#include "sim/checkers/cluster/jobs.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

double Seconds(io::Instant time) {
  return std::chrono::duration<double>(time.time_since_epoch()).count();
}

}  // namespace

void Jobs::Ended(const std::string& run, bool well) {
  runs_.at(run).failed = !well;
}

void Jobs::Insist() {
  insists_ = true;
  first_due_ = schedule_.first;
  while (first_due_ < world_.now()) first_due_ += schedule_.interval;
}

// Each run, the earliest first, takes the window around it that closes first.
// No other assignment keeps more of them: in any other this run can change to
// that window, and a later run fits as well into the one that stays open
// longer. The nearest window is no such choice: the one before may be left
// without a run. Those from before Insist take no part, as they may have been
// skipped.
void Jobs::Check() {
  if (!insists_) return;
  std::vector<io::Instant> began;
  for (const auto& [id, run] : runs_) {
    if (!run.failed) began.push_back(run.began);
  }
  std::sort(began.begin(), began.end());
  kept_ = 0;
  // All windows are equally long: the first to close is the first to open.
  io::Instant due = first_due_;
  for (const io::Instant run : began) {
    if (run > due + schedule_.epsilon) break;
    // This run belongs to an earlier due time, or is surplus.
    if (run < due) continue;
    due += schedule_.interval;
    ++kept_;
  }
  if (world_.now() <= due + schedule_.epsilon) return;
  world_.FailStuck(absl::StrCat("the job that was due at ", Seconds(due),
                                " s was skipped: no run began for it until ",
                                Seconds(due + schedule_.epsilon), " s"));
}

}  // namespace quorate::sim
