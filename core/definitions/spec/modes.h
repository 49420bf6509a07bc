// Short forms of the most frequent questions about a Service.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_MODES_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_MODES_H_

#include <set>
#include <string>
#include <vector>

#include "core/definitions/spec/encoding.h"

namespace quorate::marathon {

inline constexpr char kSlotTemplate[] = "{{.Task.Slot}}";

// Each launch and each evaluation scans the instances of an indexed app.
inline constexpr int kMaxIndexedInstances = 1000;

inline bool RunsOnce(const RunSpec& spec) {
  return ServiceModeOf(spec) == ServiceMode::kOnce;
}
inline bool IsScheduled(const RunSpec& spec) {
  return RunsOnce(spec) && !JobScheduleOf(spec).cron.empty();
}
inline bool RunsOnEveryAgent(const RunSpec& spec) {
  return ServiceModeOf(spec) == ServiceMode::kEveryAgent;
}
inline bool IsReplicated(const RunSpec& spec) {
  return ServiceModeOf(spec) == ServiceMode::kReplicated;
}
inline bool RestartsOnlyOnFailure(const RunSpec& spec) {
  return RestartPolicyOf(spec).only_on_failure;
}
inline std::set<std::string> StartOnlyDependencies(const RunSpec& spec) {
  const std::vector<std::string> ids = StartOnlyDependenciesOf(spec);
  return {ids.begin(), ids.end()};
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_MODES_H_
