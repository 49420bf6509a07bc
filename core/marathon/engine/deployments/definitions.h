// Changes the stored definitions: the catalog, its history, and the definition
// that a workload runs.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_DEFINITIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_DEFINITIONS_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/state/deployment.h"
#include "core/marathon/state/workload.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {

// Fills State::sizes after the state was loaded.
void MeasureDefinitions(State& state);

// Revert, for the catalog and the revisions of `state`.
absl::StatusOr<Change> Undo(const State& state, const Change& done,
                            Version version);

// Applies `change` to the catalog and drops the versions beyond max_versions.
// What runs is not affected until Activate.
void ApplyChange(Context& context, const ChangePtr& change);

// Makes `spec`, which may be null, the definition that `workload` runs. A new
// version resets the back-off and ends a suspension.
void Activate(Context& context, Workload& workload, const RunSpecPtr& spec);

// The codes of a deployment that fails because of `workload`.
client::Causes CausesOf(const Workload& workload,
                        ServiceCause cause = ServiceCause::kNone);

// Destroys a workload that has no active definition, lock or instance.
void ForgetWorkload(Context& context, const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_DEFINITIONS_H_
