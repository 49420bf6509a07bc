#include "core/marathon/state/workload.h"

#include <algorithm>

#include "core/definitions/spec/modes.h"

namespace quorate::marathon {

int Workload::Wanted() const {
  if (!active || active->instances == 0) return 0;
  if (RunsOnce(*active)) return HasCompleted() ? 0 : 1;
  if (!RunsOnEveryAgent(*active))
    return std::max(0, active->instances - finished_runs);
  return agents ? static_cast<int>(agents->open.size()) : instances.Live();
}

RunSpecPtr Workload::Target() const {
  if (!active || finished_runs == 0) return active;
  auto rest = std::make_shared<RunSpec>(*active);
  rest->instances = Wanted();
  return rest;
}

}  // namespace quorate::marathon
