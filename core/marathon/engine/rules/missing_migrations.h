// Finds the migrations that a volume's data lacks, because they ran after the
// backup or the kept copy that it has returned to.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_MISSING_MIGRATIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_MISSING_MIGRATIONS_H_

#include <set>
#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

struct MissingMigration {
  // Both are parts of a sentence, as in a Problem.
  std::string Summary() const;
  std::string Remedy() const;

  std::string id;
  bool is_locked = false;  // A deployment would refuse its restart.
  // Named volumes, and the apps and pods that have persistent ones.
  std::set<std::string> volumes = {};
};

// A copy of either kind misses writes from when it is replaced until it
// returns.
using Gaps = std::vector<VolumeCopy::Gap>;
void OpenGap(Gaps& gaps, io::WallTime time);
void CloseGaps(Gaps& gaps, io::WallTime time);

// Any one-shot app counts as a migration of all volumes of its group, and of
// those of its dependencies. A stopped one counts too, since starting its
// project does not repeat it.
std::vector<MissingMigration> MissingMigrations(const State& state);

// These return the times to record for a migration's success, and for a switch
// of a volume's copy. That is `now`, unless the clock has been set back: each
// must follow the other kind, or no rerun would end a MissingMigration.
io::WallTime TimeAfterSwitches(const State& state, const RunSpec& migration,
                               io::WallTime now);
io::WallTime TimeAfterMigrations(const State& state, const std::string& volume,
                                 io::WallTime now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_MISSING_MIGRATIONS_H_
