#include "core/framework/executor/health.h"

#include <utility>

namespace quorate::executor {

Health::Action Health::OnResult(io::Instant now, bool passed) {
  if (passed) {
    failures_ = 0;
    return std::exchange(healthy_, true) == true ? Action::kNone
                                                 : Action::kReport;
  }
  if (!healthy_.has_value() && now < grace_end_) return Action::kNone;
  healthy_ = false;
  ++failures_;
  if (max_failures_ == 0) {
    return failures_ <= kMaxReportedFailures ? Action::kReport : Action::kNone;
  }
  return failures_ >= max_failures_ ? Action::kKill : Action::kReport;
}

Health::Action Health::OnUncountedFailure() {
  if (healthy_ != true) return Action::kNone;
  healthy_ = false;
  return Action::kReport;
}

}  // namespace quorate::executor
