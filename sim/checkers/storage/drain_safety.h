// Checks deactivated agents. While the registry has an agent as deactivated,
// draining or drained, the leader makes no new offer of it and launches no task
// on it. An agent that is DRAINED runs no task.

#ifndef QUORATE_SIM_CHECKERS_STORAGE_DRAIN_SAFETY_H_
#define QUORATE_SIM_CHECKERS_STORAGE_DRAIN_SAFETY_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/cluster.h"
#include "sim/world/world.h"

namespace quorate::sim {

class DrainSafety {
 public:
  explicit DrainSafety(World& world) : world_(world) {}

  // Call after each event that may have changed the leader's state.
  void Check(Cluster& cluster, MasterNode& leader);

 private:
  void CheckDrained(Cluster& cluster, MasterNode& leader,
                    const std::string& agent_id);

  World& world_;
  uint64_t epoch_ = 0;
  // The offers and launches of each deactivated agent at the previous check.
  std::map<std::string, std::set<std::string>> grants_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_STORAGE_DRAIN_SAFETY_H_
