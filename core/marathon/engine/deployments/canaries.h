// Takes the canaries of an upgrade from their start to their promotion. The
// planner limits the instances for as long as Workload::AwaitsPromotion.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_CANARIES_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_CANARIES_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/marathon/engine/context/context.h"
#include "io/clock.h"

namespace quorate::marathon {

// True if the app was scaled at a hold, and its stable version fails. The hold
// does not wait for that version, because the canaries may be its fix.
bool FailsToScaleStable(const Workload& workload);

// `change` as an upgrade from the stable definitions of the canaries that it
// supersedes. Neither a rollback nor a forced change of `instances` then
// spreads a version that was never promoted.
Change FromStableDefinitions(const State& state, Change change);

class Canaries {
 public:
  // `on_phase` is called when a canary is held or promoted.
  Canaries(Context& context, std::function<void(const Workload&)> on_phase)
      : context_(context), on_phase_(std::move(on_phase)) {}

  // Gives a canary to each workload of `plan` whose definition asks for one. A
  // stored phase is kept.
  void Begin(const DeploymentPlan& plan);
  // The workload's deployment has ended.
  void End(Workload& workload);

  // Requires workload.AwaitsPromotion().
  void OnEvaluated(Workload& workload);

  // See Engine.
  absl::Status Promote(Workload& workload, bool force);

 private:
  void Enter(Workload& workload, Canary::Phase phase);

  Context& context_;
  const std::function<void(const Workload&)> on_phase_;
  // By id. A period starts again in each term, since no leader knows how
  // healthy the canaries were between two terms.
  std::map<std::string, io::Timer> healthy_periods_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_CANARIES_H_
