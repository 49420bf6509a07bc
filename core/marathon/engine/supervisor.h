// Compares each touched workload with its active definition, and acts on the
// difference: it kills instances, fills the launch queue, and lets the
// deployment advance.

#ifndef QUORATE_CORE_MARATHON_ENGINE_SUPERVISOR_H_
#define QUORATE_CORE_MARATHON_ENGINE_SUPERVISOR_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/engine/agents/network_publisher.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/deployments/deployer.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/placement/launch_queue.h"
#include "core/marathon/engine/placement/launcher.h"
#include "core/marathon/engine/volumes/reservations.h"
#include "core/marathon/planning/rollout.h"
#include "io/clock.h"

namespace quorate::marathon {

class AgentCoverage;

class EarlyPulls;

class Supervisor {
 public:
  Supervisor(Context& context, Tracker& tracker, Reservations& reservations,
             Launcher& launcher, Deployer& deployer)
      : context_(context),
        tracker_(tracker),
        reservations_(reservations),
        queue_(context, launcher),
        deployer_(deployer) {}

  // Evaluates workloads until none is touched.
  void Settle();
  // Settle then keeps `network` up to date, which outlives the supervisor.
  void PublishTo(NetworkPublisher& network) { network_ = &network; }
  // `pulls` outlives the supervisor.
  void set_early_pulls(EarlyPulls* pulls) { pulls_ = pulls; }
  // Required for apps that run on every agent. It outlives the supervisor.
  void set_coverage(AgentCoverage* coverage) { coverage_ = coverage; }

  void CheckInvariants(Invariants& check) const;

 private:
  void Evaluate(Workload& workload);
  void StopSurplus(Workload& workload);
  void QueueLaunches(Workload& workload);
  // Touches the workloads that need no longer wait for the start of `id`.
  void WakeDependants(const std::string& id);

  Context& context_;
  Tracker& tracker_;
  Reservations& reservations_;
  LaunchQueue queue_;
  Deployer& deployer_;
  // The ids of the held workloads, by the dependency whose start they await.
  std::map<std::string, std::set<std::string>> dependants_;
  NetworkPublisher* network_ = nullptr;
  EarlyPulls* pulls_ = nullptr;
  AgentCoverage* coverage_ = nullptr;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_SUPERVISOR_H_
