// The base of small frameworks that are added to a simulated cluster to probe
// one rule of the scheduler protocol. It subscribes, acknowledges updates and
// declines the offers that its subclass does not use. Unlike FrameworkNode, it
// never repeats a call.

#ifndef QUORATE_SIM_CLUSTER_SCRIPTED_FRAMEWORK_H_
#define QUORATE_SIM_CLUSTER_SCRIPTED_FRAMEWORK_H_

#include <string>

#include "core/protocol/api/scheduler.pb.h"
#include "core/resources/resources.h"
#include "sim/cluster.h"

namespace quorate::sim {

class ScriptedFramework : public Node {
 public:
  using Call = mesos::v1::scheduler::Call;

  // The parameters of Cluster::Add. `cluster` outlives the node.
  ScriptedFramework(World& world, Network& network, Ensemble& ensemble,
                    std::string name, std::string ip, Cluster& cluster);

  // Declines all offers from now on.
  void StopLaunching() { launching_ = false; }

 protected:
  // Returns whether it has accepted the offer.
  virtual bool OnOffer(const mesos::v1::Offer& offer) = 0;
  virtual void OnUpdate(const mesos::v1::TaskStatus& status) = 0;

  // The call is dropped if the framework is not subscribed.
  void Send(Call call);
  // An ACCEPT call for that offer, without operations.
  static Call Accept(const std::string& offer_id);
  static void AddLaunch(const std::string& task_id, const std::string& agent_id,
                        Resources resources, const std::string& command,
                        Call* accept);

  Cluster& cluster() { return cluster_; }
  // Empty before the first subscription.
  const std::string& framework_id() const { return framework_id_; }

 private:
  class Running;

  ProgramFactory MakeFactory() override;

  Cluster& cluster_;
  std::string framework_id_;
  bool launching_ = true;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_SCRIPTED_FRAMEWORK_H_
