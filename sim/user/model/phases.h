// What happens between the steps. A run has up to two rounds of three phases:
//
// 1. Faults. From the first one on, only safety is judged.
// 2. Frozen faults. One fault stays, and all others heal. Whatever does not
//    need the lost party must then work, and the next steps must succeed.
// 3. The audit. The user follows the advice that is shown. Then everything
//    heals, each leader restarts, and the user restores a backup and a version.

#ifndef QUORATE_SIM_USER_MODEL_PHASES_H_
#define QUORATE_SIM_USER_MODEL_PHASES_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// Names a leader, an agent or a framework that is missing, or returns "".
std::string FindUnconnected(Model& m);
// Deploys the first projects.
void SetUp(Model& m);
// Gives a drawn party a fault that lasts until the next checkpoint.
void LoseAnyParty(Model& m);
void ReleaseLastingFault(Model& m);
// Ends the other faults, and waits until the programs work again.
void Recover(Model& m);
// Returns false if the cluster now lacks a majority, and so can take no steps.
bool Freeze(Model& m);
// Heals all faults, repairs what the user has broken, waits until all work has
// ended, and compares the cluster with the model.
void Checkpoint(Model& m);
// The last audit also waits for the clean-up timers and the schedules.
void Audit(Model& m, bool is_last);

// The operator works on hosts that are up. Deployments, transfers and drains go
// on, and so do the random faults afterwards.
class OnWorkingHosts {
 public:
  explicit OnWorkingHosts(Model& m)
      : m_(m), had_faults_(m.stack.faults.active()) {
    ReleaseLastingFault(m);
    m.ambush.CallOff();
    Recover(m);
  }
  ~OnWorkingHosts() {
    if (had_faults_) m_.stack.faults.Begin();
  }

 private:
  Model& m_;
  const bool had_faults_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_PHASES_H_
