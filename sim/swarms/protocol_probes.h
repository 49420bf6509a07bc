// The frameworks that a swarm plan adds to probe the scheduler protocol, and
// its visitors from public addresses.

#ifndef QUORATE_SIM_SWARMS_PROTOCOL_PROBES_H_
#define QUORATE_SIM_SWARMS_PROTOCOL_PROBES_H_

#include <optional>
#include <vector>

#include "sim/cluster.h"
#include "sim/cluster/kill_probe.h"
#include "sim/cluster/offer_abuse.h"
#include "sim/swarms/outsiders.h"
#include "sim/swarms/plan/plan.h"

namespace quorate::sim {

class ProtocolProbes {
 public:
  ProtocolProbes(World& world, Cluster& cluster, const Plan& plan) {
    if (plan.at("single-kills") != 0) {
      KillProbe& probe = cluster.Add<KillProbe>("kill-probe", cluster);
      world.AfterEachEvent([&probe] { probe.AfterEvent(); });
      probes_.push_back(&probe);
    }
    if (plan.at("offer-abuse") != 0) {
      probes_.push_back(&cluster.Add<OfferAbuse>("offer-abuse", cluster));
    }
    if (plan.at("outsiders") != 0) outsiders_.emplace(world, cluster);
  }

  // The probes launch nothing more. Their checks continue.
  void Stop() {
    for (ScriptedFramework* probe : probes_) probe->StopLaunching();
    if (outsiders_) outsiders_->Stop();
  }

 private:
  std::vector<ScriptedFramework*> probes_;
  std::optional<Outsiders> outsiders_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_PROTOCOL_PROBES_H_
