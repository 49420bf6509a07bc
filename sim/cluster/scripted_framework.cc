#include "sim/cluster/scripted_framework.h"

#include <memory>
#include <utility>

#include "core/scheduler/scheduler.h"

namespace quorate::sim {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::scheduler::Event;

constexpr char kRole[] = "*";
constexpr double kFailoverSeconds = 24 * 3600;
// Leaves most offers to the cluster's other frameworks, and stays below
// FairShares::kLongestFilter.
constexpr double kRefuseSeconds = 5;

}  // namespace

class ScriptedFramework::Running final : public Program,
                                         public scheduler::Scheduler {
 public:
  Running(io::Environment& environment, ScriptedFramework& node)
      : node_(node), driver_(environment, OptionsOf(node), this) {
    driver_.Start();
  }

  // A subclass learns from its own checks that a call was dropped.
  void Send(Call call) { driver_.Send(std::move(call)).IgnoreError(); }

  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo&) override {
    node_.framework_id_ = id.value();
  }
  void OnDisconnected() override {}
  void OnError(const std::string&) override {
    node_.world().Tolerate("a probe ended: the master refused its framework");
  }

  void OnEvent(const Event& event) override {
    if (event.type() == Event::UPDATE) {
      driver_.Acknowledge(event.update().status());
      node_.OnUpdate(event.update().status());
    }
    for (const mesos::v1::Offer& offer : event.offers().offers()) {
      if (!node_.launching_ || !node_.OnOffer(offer)) Decline(offer);
    }
  }

 private:
  static scheduler::DriverOptions OptionsOf(const ScriptedFramework& node) {
    scheduler::DriverOptions options;
    options.master = node.cluster_.master_location();
    FrameworkInfo& info = options.framework;
    info.set_user("root");
    info.set_name(node.name());
    info.set_failover_timeout(kFailoverSeconds);
    info.set_checkpoint(true);
    info.add_roles(kRole);
    if (!node.framework_id_.empty()) {
      info.mutable_id()->set_value(node.framework_id_);
    }
    for (auto capability : {FrameworkInfo::Capability::MULTI_ROLE,
                            FrameworkInfo::Capability::RESERVATION_REFINEMENT,
                            FrameworkInfo::Capability::PARTITION_AWARE}) {
      info.add_capabilities()->set_type(capability);
    }
    return options;
  }

  void Decline(const mesos::v1::Offer& offer) {
    Call call;
    call.set_type(Call::DECLINE);
    *call.mutable_decline()->add_offer_ids() = offer.id();
    call.mutable_decline()->mutable_filters()->set_refuse_seconds(
        kRefuseSeconds);
    Send(std::move(call));
  }

  ScriptedFramework& node_;
  scheduler::Driver driver_;
};

ScriptedFramework::ScriptedFramework(World& world, Network& network,
                                     Ensemble& ensemble, std::string name,
                                     std::string ip, Cluster& cluster)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      cluster_(cluster) {}

ProgramFactory ScriptedFramework::MakeFactory() {
  return [this](io::Environment& environment) {
    return std::make_unique<Running>(environment, *this);
  };
}

void ScriptedFramework::Send(Call call) {
  if (!running()) return;
  auto send = [this, call = std::move(call)] {
    if (program() != nullptr) static_cast<Running*>(program())->Send(call);
  };
  if (RunningProcess() == process()) return send();
  process()->Run(std::move(send));
}

ScriptedFramework::Call ScriptedFramework::Accept(const std::string& offer_id) {
  Call call;
  call.set_type(Call::ACCEPT);
  call.mutable_accept()->add_offer_ids()->set_value(offer_id);
  call.mutable_accept()->mutable_filters()->set_refuse_seconds(kRefuseSeconds);
  return call;
}

void ScriptedFramework::AddLaunch(const std::string& task_id,
                                  const std::string& agent_id,
                                  Resources resources,
                                  const std::string& command, Call* accept) {
  auto& operation = *accept->mutable_accept()->add_operations();
  operation.set_type(mesos::v1::Offer::Operation::LAUNCH);
  mesos::v1::TaskInfo& task = *operation.mutable_launch()->add_task_infos();
  task.set_name(task_id);
  task.mutable_task_id()->set_value(task_id);
  task.mutable_agent_id()->set_value(agent_id);
  task.mutable_command()->set_value(command);
  resources.Allocate(kRole);
  resources.ToProto(task.mutable_resources());
}

}  // namespace quorate::sim
