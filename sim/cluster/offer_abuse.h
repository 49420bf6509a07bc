// A framework that tries to use resources that are not its own, and checks that
// the master refuses every attempt. It asks for more than an offer holds, in
// one task or in two, names an offer twice, accepts it twice, and accepts
// offers of other frameworks.

#ifndef QUORATE_SIM_CLUSTER_OFFER_ABUSE_H_
#define QUORATE_SIM_CLUSTER_OFFER_ABUSE_H_

#include <map>
#include <string>

#include "sim/cluster/scripted_framework.h"

namespace quorate::sim {

class OfferAbuse final : public ScriptedFramework {
 public:
  using ScriptedFramework::ScriptedFramework;

  // Attempts that the master has answered with a refusal.
  int refusals() const { return refusals_; }

 private:
  bool OnOffer(const mesos::v1::Offer& offer) override;
  void OnUpdate(const mesos::v1::TaskStatus& status) override;
  void TakeForeignOffer();
  // Adds a launch that must be refused, because the task `violation`.
  void AddForbidden(const char* violation, const std::string& agent_id,
                    Resources resources, Call* accept);

  std::map<std::string, const char*> forbidden_;  // Violations by task id.
  int attempts_ = 0;
  int refusals_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_OFFER_ABUSE_H_
