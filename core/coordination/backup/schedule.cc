#include "core/coordination/backup/schedule.h"

#include <algorithm>
#include <cstdlib>

namespace quorate::backup {
namespace {

constexpr int64_t kDay = 24 * 3600;
// A failover alone may delay a backup this long.
constexpr int64_t kUnsuspiciousDelay = 600;

}  // namespace

int64_t Schedule::PeriodAt(int64_t time) const {
  return time - ((time - since) % every + every) % every;
}

bool Schedule::IsDue(int64_t last_success, int64_t now) const {
  return last_success < PeriodAt(now) || last_success > now;
}

bool Schedule::IsOverdue(int64_t last_success, int64_t now) const {
  return std::abs(now - last_success) - slack > every;
}

bool Schedule::IsUntimely(int64_t last_success, int64_t now) const {
  return last_success > now ||
         now - last_success - std::max(slack, kUnsuspiciousDelay) > every;
}

bool SuitsTimeOfDay(int64_t every) {
  return every % kDay == 0 || kDay % every == 0;
}

int64_t FirstPeriod(int64_t every, std::optional<int64_t> at, int64_t now) {
  return at ? Schedule{std::min(every, kDay), *at}.PeriodAt(now) : now;
}

}  // namespace quorate::backup
