// Turns the results of a health check into decisions. Pure.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_HEALTH_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_HEALTH_H_

#include <cstdint>
#include <optional>

#include "io/clock.h"

namespace quorate::executor {

class Health {
 public:
  // A task that is never killed reports this many failures in a row, and then
  // only its recovery. Otherwise its updates would pile up without end.
  static constexpr uint32_t kMaxReportedFailures = 10;

  enum class Action { kNone, kReport, kKill };

  // Failures until `grace_end` are ignored, unless a probe has succeeded. With
  // `max_failures` of 0 the task is never killed.
  Health(io::Instant grace_end, uint32_t max_failures)
      : grace_end_(grace_end), max_failures_(max_failures) {}

  // Continues from the results that another process has counted.
  void Restore(bool healthy, uint32_t failures) {
    healthy_ = healthy;
    failures_ = failures;
  }

  Action OnResult(io::Instant now, bool passed);
  // A failure that does not count still takes back a success.
  Action OnUncountedFailure();

  // Absent until a result has counted.
  std::optional<bool> healthy() const { return healthy_; }
  uint32_t failures() const { return failures_; }  // In a row.

 private:
  const io::Instant grace_end_;
  const uint32_t max_failures_;
  std::optional<bool> healthy_;
  uint32_t failures_ = 0;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_HEALTH_H_
