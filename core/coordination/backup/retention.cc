#include "core/coordination/backup/retention.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace quorate::backup {
namespace {

enum Effect {
  kStays,
  kCounts,  // It is one of `keep`, or else it goes.
  kAges,    // It goes if `keep` later ones count.
};

// The row is the Kind of the new backup, and the column that of an earlier one.
constexpr Effect kEffects[4][4] = {
    {kCounts, kCounts, kAges, kAges},    // kRegular
    {kStays, kCounts, kStays, kAges},    // kTorn
    {kStays, kStays, kCounts, kCounts},  // kSpare
    {kStays, kStays, kStays, kCounts},   // kTornSpare
};

// Spare and doubtful backups are repeated until a good one is made, so each of
// them counts. Otherwise nothing would bound their number.
bool SharePeriod(const Retained& a, const Retained& b, int64_t every) {
  return a.kind < Kind::kSpare && !a.line.is_doubtful && a.period && b.period &&
         std::abs(*a.period - *b.period) < every;
}

bool IsPastItsSpan(const Retained& each, const Retained& made) {
  return each.span && each.period && made.period &&
         *made.period - *each.period > *each.span;
}

}  // namespace

std::set<size_t> Displaced(const Retained& made,
                           const std::vector<Retained>& earlier,
                           Retention retention) {
  std::set<size_t> displaced;
  const Retained* last_counted = &made;
  int64_t counted = 1;
  for (size_t i = 0; i < earlier.size() && retention.keep > 0; ++i) {
    const Retained& each = earlier[i];
    const Effect effect =
        kEffects[static_cast<int>(made.kind)][static_cast<int>(each.kind)];
    if (!each.is_own || each.line != made.line || effect == kStays) continue;
    if (counted >= retention.keep) {
      if (each.copy == made.copy || IsPastItsSpan(each, made))
        displaced.insert(i);
    } else if (effect == kCounts &&
               !SharePeriod(each, *last_counted, retention.every)) {
      last_counted = &each;
      ++counted;
    }
  }
  return displaced;
}

Rivals Rivals::Of(const std::string& own,
                  const std::vector<std::string>& copies) {
  Rivals rivals;
  const int64_t all_own = std::ranges::count(copies, own);
  int64_t later_own = 0;
  for (size_t i = 0; i < copies.size(); ++i) {
    if (copies[i] == own) {
      ++later_own;
      continue;
    }
    const bool is_rival =
        later_own < all_own ||
        std::pair(copies[i].size(), copies[i]) > std::pair(own.size(), own);
    const bool is_recent = later_own < kBackupsToOutlast;
    if (is_rival) rivals.backups.insert(i);
    rivals.one_runs |= is_rival && is_recent;
    rivals.one_may_run |= is_recent;
  }
  return rivals;
}

// The backups that have outlasted a rival stay, as the record of that.
Retention Rivals::Limit(Retention retention) const {
  if (one_may_run) retention.keep = 0;
  if (retention.keep > 0 && !backups.empty())
    retention.keep = std::max<int64_t>(retention.keep, kBackupsToOutlast);
  return retention;
}

}  // namespace quorate::backup
