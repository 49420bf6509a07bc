// When a backup is due, overdue, or perhaps only the result of a wrong clock.
// Volumes and the cluster share these rules. All values are seconds, and times
// count from 1970.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_SCHEDULE_H_
#define QUORATE_CORE_COORDINATION_BACKUP_SCHEDULE_H_

#include <cstdint>
#include <optional>

namespace quorate::backup {

struct Schedule {
  static Schedule OfVolume(int64_t every, int64_t since) {
    return {every, since, every / 2};
  }
  // A timer tries the cluster's backup every five minutes.
  static Schedule OfCluster(int64_t every, int64_t since = 0) {
    return {every, since, 1800};
  }

  // The beginning of the period that contains `time`.
  int64_t PeriodAt(int64_t time) const;

  // A success in the future was taken from a wrong clock, and delays nothing.
  bool IsDue(int64_t last_success, int64_t now) const;
  bool IsOverdue(int64_t last_success, int64_t now) const;
  // True if a jump of the clock would explain the time between the two.
  bool IsUntimely(int64_t last_success, int64_t now) const;

  int64_t every = 0;  // Positive.
  int64_t since = 0;  // The beginning of any one period.
  int64_t slack = 0;  // How late a backup may be.
};

// Whether periods of this length can keep to a time of day.
bool SuitsTimeOfDay(int64_t every);
// The `since` of a schedule that is set `now`. `at` counts from midnight, UTC.
int64_t FirstPeriod(int64_t every, std::optional<int64_t> at, int64_t now);

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_SCHEDULE_H_
