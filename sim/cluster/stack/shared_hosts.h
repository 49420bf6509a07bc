// Makes one machine of the nodes that have the same address. They lose power
// together, and their files take room on one disk. The network gives them the
// same links, and FaultInjector the same faults of disk and clock.

#ifndef QUORATE_SIM_CLUSTER_STACK_SHARED_HOSTS_H_
#define QUORATE_SIM_CLUSTER_STACK_SHARED_HOSTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/nodes/node.h"

namespace quorate::sim::stack {

class SharedHosts {
 public:
  // The nodes outlive this object. The first one at each address gives the
  // machine its disk's capacity.
  SharedHosts(World& world, const std::vector<Node*>& nodes);
  ~SharedHosts();
  SharedHosts(const SharedHosts&) = delete;
  SharedHosts& operator=(const SharedHosts&) = delete;

  // All nodes on the machine of `node`, including itself.
  const std::vector<Node*>& Beside(const Host& node) const {
    return machines_.at(node.ip()).nodes;
  }
  void PowerOff(const Host& node);
  // Starts all programs of the machine that do not run.
  void Boot(const Host& node);

  // Called when a program has ended for any reason.
  std::function<void(Node&)> on_ended;

 private:
  struct Machine {
    std::vector<Node*> nodes;
    uint64_t capacity = 0;
    uint64_t used = 0;  // When the room was last divided.
  };

  // Leaves each node the room that the others do not use.
  static void DivideRoom(Machine& machine);

  std::map<std::string, Machine> machines_;  // By address.
  // False once this object is destroyed. The hooks of the nodes check it.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_SHARED_HOSTS_H_
