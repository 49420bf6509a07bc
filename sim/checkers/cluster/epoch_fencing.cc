#include "sim/checkers/cluster/epoch_fencing.h"

#include "absl/strings/str_cat.h"

namespace quorate::sim {

void EpochFencing::Accepts(const std::string& agent, uint64_t epoch) {
  uint64_t& newest = epochs_[agent];
  if (epoch < newest) {
    world_.Fail(absl::StrCat(agent, " accepts a master of epoch ", epoch,
                             " after one of epoch ", newest));
  }
  newest = epoch;
}

}  // namespace quorate::sim
