#include "core/marathon/state/workload.h"

#include "core/marathon/spec/modes.h"

namespace quorate::marathon {

int Workload::Wanted() const {
  if (!active || active->instances == 0) return 0;
  if (RunsOnce(*active)) return HasCompleted() ? 0 : 1;
  if (!RunsOnEveryAgent(*active)) return active->instances;
  return agents ? static_cast<int>(agents->open.size()) : instances.Live();
}

}  // namespace quorate::marathon
