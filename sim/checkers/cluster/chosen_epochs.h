// C4, second half: no agent accepts a master before the log has chosen that
// master's LEADER entry. An epoch is the position of that entry, so a command
// whose epoch names no such entry has no effect anywhere.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_CHOSEN_EPOCHS_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_CHOSEN_EPOCHS_H_

#include <cstdint>
#include <string>

#include "sim/checkers/log/log_agreement.h"
#include "sim/world/world.h"

namespace quorate::sim {

class ChosenEpochs {
 public:
  // Both outlive the checker; a violation fails the run of `world`.
  ChosenEpochs(World& world, const LogAgreement& agreement)
      : world_(world), agreement_(agreement) {}

  // The agent with this work directory has accepted a master of `epoch`.
  // Repeated calls are allowed.
  void Accepts(const std::string& agent, uint64_t epoch);

 private:
  World& world_;
  const LogAgreement& agreement_;
  uint64_t known_ = 0;  // The last epoch that was found to be chosen.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_CHOSEN_EPOCHS_H_
