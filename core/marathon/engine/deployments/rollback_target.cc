#include "core/marathon/engine/deployments/rollback_target.h"

#include <ranges>

namespace quorate::marathon {

// A rollback restores `last_config_change_at`, so the versions between two
// equal ones with the same such time were undone. So were those with a later
// time.
RunSpecPtr RollbackTargetOf(const Workload& workload, const RunSpec& current) {
  Version config = current.last_config_change_at;
  RunSpecPtr target;
  for (const auto& [version, spec] : std::views::reverse(workload.versions)) {
    if (spec->last_config_change_at > config) continue;
    if (spec->body.index() != current.body.index() ||
        (target && version < config))
      break;
    if (ConfigDiffers(*spec, current)) {
      if (!target) target = spec;
    } else if (!target || spec->last_config_change_at == config) {
      target = nullptr;
      config = spec->last_config_change_at;
    }
  }
  return target;
}

}  // namespace quorate::marathon
