// What an app's mode means for its instances: a number of replicas, one on
// every agent, or runs to an end. Each mode has its own planner.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_MODES_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_MODES_H_

#include <string>
#include <vector>

#include "core/marathon/engine/context/invariants.h"
#include "core/marathon/state/workload.h"

namespace quorate::marathon {

struct Launches {
  RunSpecPtr spec;
  int count = 0;
};

// The instances to launch and to kill now.
Launches LaunchesOf(const Workload& workload);
// `declared_replicas` is what the service's file has asked for, or 0.
std::vector<Instance*> VictimsOf(const Workload& workload,
                                 int declared_replicas);

// The caller of the next three functions saves the workload.

// Call this before `next`, which may be null, becomes the active definition.
void SwitchModeState(Workload& workload, const RunSpecPtr& next,
                     bool is_rollback);
// Counts an instance that has ended for good.
void CountFinishedRun(Workload& workload);
// The active configuration has run to its end, or has reached every agent.
void MarkCompleted(Workload& workload);

// An instance is being launched on this agent.
void FillVacancy(Workload& workload, const std::string& agent_id);

void CheckModeInvariants(const Workload& workload, Invariants& check);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_MODES_H_
