// The fault phase of a swarm that aims at the recovery of one part: the general
// faults, crash loops, and thresholds so small that snapshots and compactions
// happen.
//
//   NodeFaults faults(world, cluster, plan);
//   faults.Add(cluster.masters());
//   faults.Recur("launch", [&](io::Random& random) {...});
//   faults.Run();
//   // Check what must hold after healing.

#ifndef QUORATE_SIM_SWARMS_NODE_FAULTS_H_
#define QUORATE_SIM_SWARMS_NODE_FAULTS_H_

#include <functional>
#include <memory>
#include <vector>

#include "sim/cluster.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/plan/plan.h"

namespace quorate::sim {

// Adds the knobs of the next two functions.
void DrawRecoveryKnobs(io::Random& random, Plan& plan);
// Restarts the masters and agents with the plan's thresholds.
void SetThresholds(Cluster& cluster, const Plan& plan);
// Adds the fault "crash-loop": one node crashes two to six times in a row,
// often before it has recovered. `nodes` are the injector's first victims, in
// order.
void AddCrashLoops(FaultInjector& injector, std::vector<Node*> nodes);

class NodeFaults {
 public:
  // Draws the knobs that this class reads.
  static Plan Draw(io::Random& random);

  // Sets the thresholds. All arguments outlive this object.
  NodeFaults(World& world, Cluster& cluster, const Plan& plan);
  ~NodeFaults() { *working_ = false; }

  // Only these nodes have faults.
  template <typename Kind>
  void Add(const std::vector<Kind*>& nodes) {
    nodes_.insert(nodes_.end(), nodes.begin(), nodes.end());
  }
  // Runs `work` as often as the knob says, until the faults end.
  void Recur(const char* knob, std::function<void(io::Random&)> work);
  // Runs the fault phase, heals, and waits until the agents are registered.
  void Run();

 private:
  World& world_;
  Cluster& cluster_;
  const Plan& plan_;
  FaultInjector injector_;
  std::vector<Node*> nodes_;
  const std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_NODE_FAULTS_H_
