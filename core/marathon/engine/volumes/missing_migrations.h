// Finds the migrations that a volume's data lacks, because they ran after the
// backup or the kept copy that it has returned to.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_MISSING_MIGRATIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_MISSING_MIGRATIONS_H_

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
  std::set<std::string> volumes = {};
};

// Any one-shot app counts as a migration of all volumes of its group, and of
// those of its dependencies. A stopped one counts too, since starting its
// project does not repeat it.
std::vector<MissingMigration> MissingMigrations(const State& state);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_MISSING_MIGRATIONS_H_
