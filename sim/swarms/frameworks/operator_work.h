// What operators do to the cluster below a framework during a swarm run: they
// change ACLs, take machines down and up, and restart busy agents.
//
//   DrawOperatorWork(random, plan);
//   ...
//   OperatorWork operators(world, swarm);
//   swarm.InjectFaults();
//   operators.Heal();  // In place of swarm.Heal().

#ifndef QUORATE_SIM_SWARMS_FRAMEWORKS_OPERATOR_WORK_H_
#define QUORATE_SIM_SWARMS_FRAMEWORKS_OPERATOR_WORK_H_

#include <functional>
#include <map>
#include <string>

#include "sim/swarms/acl_changes.h"
#include "sim/swarms/frameworks/framework_host_swarm.h"

namespace quorate::sim {

// Adds the knobs acl-change, machine-down and agent-restart.
void DrawOperatorWork(io::Random& random, Plan& plan);

// Marks the agent as gone whose retirement `message` advises, but only if its
// host now has an agent with another id, so that its tasks have ended.
void RetireAsAdvised(Cluster& cluster, ApiClient& client,
                     const std::string& message);

class OperatorWork {
 public:
  // Both outlive this object, and no request may be answered after it.
  OperatorWork(World& world, FrameworkHostSwarm& swarm);
  ~OperatorWork();

  // Removes the ACLs, brings all machines up, and heals the swarm.
  void Heal();

 private:
  AgentNode& AnyAgent(io::Random& random);
  void TakeDown(AgentNode& agent);
  void BringUp(const AgentNode& agent);
  // Returns true once no machine is down or scheduled.
  bool EndMaintenance();
  void Post(const std::string& path, const std::string& body,
            std::function<void()> on_success = nullptr);

  World& world_;
  FrameworkHostSwarm& swarm_;
  AclChanges acls_;
  // The agents that were ever taken down, with their former Node::on_ended.
  std::map<std::string, decltype(Node::on_ended)> taken_down_;
  bool healing_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_FRAMEWORKS_OPERATOR_WORK_H_
