#include "sim/cluster/stack/shared_hosts.h"

#include <algorithm>
#include <utility>

namespace quorate::sim::stack {

SharedHosts::SharedHosts(World& world, const std::vector<Node*>& nodes) {
  for (Node* node : nodes) {
    Machine& machine = machines_[node->ip()];
    if (machine.nodes.empty()) machine.capacity = node->files().capacity;
    machine.nodes.push_back(node);
    node->on_ended = [this, alive = alive_, before = node->on_ended](
                         Node& ending, const Process::Ended& ended) {
      before(ending, ended);
      if (!*alive) return;
      if (on_ended) on_ended(ending);
      if (!ending.has_power()) PowerOff(ending);
    };
  }
  world.AfterEachEvent([this, alive = alive_] {
    if (!*alive) return;
    for (auto& [ip, machine] : machines_) DivideRoom(machine);
  });
}

SharedHosts::~SharedHosts() { *alive_ = false; }

void SharedHosts::PowerOff(const Host& node) {
  for (Node* each : Beside(node)) {
    if (each->has_power()) each->LosePower();
  }
}

void SharedHosts::Boot(const Host& node) {
  for (Node* each : Beside(node)) each->Restart();
}

void SharedHosts::DivideRoom(Machine& machine) {
  if (machine.nodes.size() == 1) return;
  uint64_t used = 0;
  for (Node* node : machine.nodes) used += node->files().used();
  if (std::exchange(machine.used, used) == used) return;
  const uint64_t room = machine.capacity - std::min(machine.capacity, used);
  for (Node* node : machine.nodes) {
    // A capacity of zero would mean that there is no limit.
    node->files().capacity = std::max<uint64_t>(1, node->files().used() + room);
  }
}

}  // namespace quorate::sim::stack
