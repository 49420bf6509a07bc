// The part of a swarm run that all highly available frameworks share: a
// cluster, the framework's instances on either store, and the fault phase.
//
//   FrameworkHostSwarm swarm(world, plan, "Cron", NewCron);
//   swarm.Recur("add-job", [&](io::Random& random) {...});
//   swarm.InjectFaults();
//   swarm.Heal();
//   // Check what must hold after healing.

#ifndef QUORATE_SIM_SWARMS_FRAMEWORKS_FRAMEWORK_HOST_SWARM_H_
#define QUORATE_SIM_SWARMS_FRAMEWORKS_FRAMEWORK_HOST_SWARM_H_

#include <functional>
#include <memory>
#include <string>

#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/plan/plan.h"

namespace quorate::sim {

// Draws the knobs that FrameworkHostSwarm reads. A framework adds those of its
// workload. With `max_agents` 0, faults affect only the framework and its
// store.
Plan DrawFrameworkHostPlan(io::Random& random, uint64_t max_agents);
// The hosts that such a plan asks for.
ClusterOptions HostsOf(const Plan& plan);
FrameworkHostGroupOptions GroupOf(const Plan& plan, const std::string& name);

class FrameworkHostSwarm {
 public:
  // Starts everything, and waits for the agents and for a first leader. `plan`
  // and what `factory` refers to outlive the swarm.
  FrameworkHostSwarm(World& world, const Plan& plan, const std::string& name,
                     const framework_host::FrameworkFactory& factory);
  // The same for hosts that the caller has made, and which outlive the swarm.
  FrameworkHostSwarm(World& world, const Plan& plan, Cluster& cluster,
                     FrameworkHostGroup& group, ApiClient& client);
  ~FrameworkHostSwarm();

  Cluster& cluster() { return cluster_; }
  FrameworkHostGroup& group() { return group_; }
  ApiClient& client() { return client_; }

  // Runs `work` as often as the knob says, until Heal.
  void Recur(const char* knob, std::function<void(io::Random&)> work);
  // Runs the fault phase.
  void InjectFaults();
  // Ends all faults and work, and waits until every request has an outcome.
  void EndFaults();
  // Calls EndFaults, unless that has been done. Then waits until the agents are
  // registered and the framework has a leader.
  void Heal();

 private:
  struct OwnHosts;

  void Start();
  void AddVictims();
  void AddFaults();
  void SetChronicFaults(bool on);

  World& world_;
  const Plan& plan_;
  const std::unique_ptr<OwnHosts> own_;
  Cluster& cluster_;
  FrameworkHostGroup& group_;
  ApiClient& client_;
  FaultInjector faults_;
  const std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_FRAMEWORKS_FRAMEWORK_HOST_SWARM_H_
