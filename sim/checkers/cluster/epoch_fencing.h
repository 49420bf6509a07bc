// C4: an agent that has accepted a master never accepts one of an older epoch,
// even across restarts and power losses.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_EPOCH_FENCING_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_EPOCH_FENCING_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/world/world.h"

namespace quorate::sim {

class EpochFencing {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit EpochFencing(World& world) : world_(world) {}

  // The agent with this work directory has accepted a master of `epoch`.
  // Repeated calls are allowed.
  void Accepts(const std::string& agent, uint64_t epoch);

 private:
  World& world_;
  std::map<std::string, uint64_t> epochs_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_EPOCH_FENCING_H_
