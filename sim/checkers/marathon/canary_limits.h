// Judges the upgrades whose definition has the label for N canaries:
//
// * no launch makes more than N new instances before the promotion;
// * only a client's request or the end of the healthy period promotes;
// * if the upgrade fails, the old definition is stored again.
//
// MarathonChecks checks that the hosts end up running what is stored.

#ifndef QUORATE_SIM_CHECKERS_MARATHON_CANARY_LIMITS_H_
#define QUORATE_SIM_CHECKERS_MARATHON_CANARY_LIMITS_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/marathon/state/state.h"
#include "sim/world/world.h"

namespace quorate::sim {

class CanaryLimits {
 public:
  explicit CanaryLimits(World& world) : world_(world) {}

  // A client is about to ask for the promotion of `app`.
  void OnPromotionRequested(const std::string& app) { requested_.insert(app); }

  // Call with the state of a leader after each event in which it ran.
  void Check(const marathon::State& state);

 private:
  struct Upgrade {
    marathon::SpecChange change;
    io::Instant start;
  };

  void CheckHold(const marathon::Workload& workload, const Upgrade& upgrade);
  void CheckEnd(const marathon::State& state,
                const marathon::DeploymentOutcome& outcome,
                const Upgrade& upgrade);

  World& world_;
  std::set<std::string> requested_;
  // By deployment and app, until the outcome has been seen.
  std::map<std::pair<std::string, std::string>, Upgrade> upgrades_;
  // By the new configuration, whose upgrade may pass from one deployment to
  // another.
  std::map<marathon::Version, io::Instant> starts_;
  std::set<std::string> seen_tasks_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_MARATHON_CANARY_LIMITS_H_
