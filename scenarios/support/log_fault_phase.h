// A phase of random faults on the replicated log. Each step injects or heals a
// fault and sends requests to every leader.
//
//   const LogFaultPlan plan = DrawFaultPlan(*world.NewRandom("faults"));
//   LogFaultPhase(world, log, plan).Run(60);

#ifndef QUORATE_SCENARIOS_SUPPORT_LOG_FAULT_PHASE_H_
#define QUORATE_SCENARIOS_SUPPORT_LOG_FAULT_PHASE_H_

#include <memory>

#include "io/random.h"
#include "scenarios/scenario.h"
#include "sim/log_cluster.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

// The kinds of faults and requests that a fault phase uses.
struct LogFaultPlan {
  bool kills = false;
  bool power = false;
  bool disk_calls = false;  // A process dies during a disk call.
  bool cuts = false;
  bool one_way = false;
  bool pauses = false;
  bool elections = false;  // Several replicas campaign at once.
  bool truncation = false;
  bool members = false;
  bool large = false;  // Entries of up to 40 KiB.
};

// Draws the kinds of faults. The scenario sets `truncation` and `members`.
LogFaultPlan DrawFaultPlan(io::Random& random);
sim::NetworkOptions DrawNetwork(io::Random& random);

class LogFaultPhase {
 public:
  LogFaultPhase(sim::World& world, sim::LogCluster& log, LogFaultPlan plan)
      : world_(world),
        log_(log),
        plan_(plan),
        random_(world.NewRandom(kFaultPhaseStream)) {}

  // Runs `steps` steps, or fewer if the scenario fails.
  void Run(int steps);

 private:
  int Any() { return static_cast<int>(random_->Below(log_.size())); }
  void Break();
  void Work();

  sim::World& world_;
  sim::LogCluster& log_;
  const LogFaultPlan plan_;
  std::unique_ptr<io::Random> random_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SUPPORT_LOG_FAULT_PHASE_H_
