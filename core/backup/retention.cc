#include "core/backup/retention.h"

#include <cstdlib>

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
      displaced.insert(i);
    } else if (effect == kCounts &&
               !SharePeriod(each, *last_counted, retention.every)) {
      last_counted = &each;
      ++counted;
    }
  }
  return displaced;
}

}  // namespace quorate::backup
