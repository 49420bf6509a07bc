// The rules of health and readiness checks: where a probe goes, and what its
// result means.

#ifndef QUORATE_CORE_MARATHON_ENGINE_HEALTH_CHECKS_H_
#define QUORATE_CORE_MARATHON_ENGINE_HEALTH_CHECKS_H_

#include <optional>
#include <string>

#include "core/marathon/engine/health/prober.h"
#include "core/marathon/state/instance.h"

namespace quorate::marathon {

// True if `spec` has a health check that Marathon itself runs.
bool HasOwnHealthChecks(const RunSpec& spec);

// A host port is reached at the agent's address, and a container port at the
// task's address. FailedPrecondition if the task has reported no address.
absl::StatusOr<ProbeTarget> TargetOf(const Instance& instance,
                                     const HealthCheckSpec& check);
absl::StatusOr<ProbeTarget> TargetOf(const Instance& instance,
                                     const ReadinessCheckSpec& check);

struct Verdict {
  bool alive = false;
  std::string cause;         // Empty if alive.
  bool host_silent = false;  // Nothing on the task's host has answered.
};

// No value if the result must be ignored: a 1xx status with ignoreHttp1xx, or a
// failure within the grace period of a check that has never passed.
std::optional<Verdict> Judge(const Task& task, int index,
                             const HealthCheckSpec& check,
                             const absl::StatusOr<ProbeResponse>& response,
                             io::WallTime now);

// Null if the check has no result yet.
const HealthResult* FindResult(const Task& task, int check);

// Returns true if this is the check's first result, or if `alive` has changed.
bool RecordResult(Task& task, int check, const Verdict& verdict,
                  io::WallTime now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_HEALTH_CHECKS_H_
