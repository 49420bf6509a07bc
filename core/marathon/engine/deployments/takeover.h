// How a forced change divides a running deployment. It takes over the apps and
// pods that it changes, and a new deployment continues with the others.
//
// Scaling and restarting make no revision, and so divide no upgrade of a
// project. They join it, so that its rollback still covers all its services.
//
// A change that is forced during a canary's hold starts from the old
// definition, so that its rollback skips the version that was never promoted.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_TAKEOVER_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_TAKEOVER_H_

#include <map>
#include <optional>
#include <string>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Whether an instance of an earlier definition runs, or may return with its
// host.
bool HasOutdatedInstances(const Workload& workload);

struct Takeover {
  // What the forced deployment carries out. An unfinished upgrade starts from
  // the definition that still serves, to which a rollback then returns.
  Change change;
  bool verify = false;
  // The canaries whose promotion stays valid, by id.
  std::map<std::string, Canary> promoted;
  // The upgrades that are scaled to 0 before their promotion or migration.
  // Reverting this stores their stable definitions, with no instances.
  Change abandoned;
};

// `forced` has not been applied yet.
Takeover PlanTakeover(const State& state, const Change& forced, bool verify);

// `running` with the actions of `forced` in its current step. No value if
// `forced`, which has not been applied yet, must take its ids over instead.
std::optional<Deployment> JoinedBy(const State& state,
                                   const Deployment& running,
                                   const Change& forced, bool verify);

// `running` without the ids of `forced`, as the deployment `id`. Its current
// step may be empty. No value if it has nothing left to do.
std::optional<Deployment> RemainderOf(const State& state,
                                      const Deployment& running,
                                      const DeploymentPlan& forced,
                                      const std::string& id);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_TAKEOVER_H_
