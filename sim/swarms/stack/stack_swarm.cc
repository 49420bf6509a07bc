#include "sim/swarms/stack/stack_swarm.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "sim/swarms/stack/features.h"
#include "sim/user/model/run.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kTickInterval = 250ms;

// The features are set up and repaired in this order.
constexpr std::unique_ptr<Feature> (*kFeatures[])(Stack&) = {
    NewDiskHog, NewGreedyTeam, NewBatchWork,   NewNetwork, NewConnections,
    NewHttps,   NewReleases,   NewDockerNames, NewQuotas,  NewReadiness,
    NewScripts, NewPolicies,   NewPlacement,   NewCrowding};

class StackSwarm {
 public:
  StackSwarm(World& world, const Plan& plan)
      : world_(world), stack_(world, plan) {
    for (const auto make : kFeatures) features_.push_back(make(stack_));
    stack_.instances.on_started = [this](const Instance& instance) {
      stack_.faults.OnStep(instance.host);
      Notify(&Feature::OnStarted, instance);
    };
    stack_.instances.on_ended = [this](const Instance& instance) {
      if (instance.wait_status) stack_.faults.OnStep(instance.host);
      Notify(&Feature::OnEnded, instance);
    };
    stack_.mesos.on_step = [this] { stack_.faults.OnStep(nullptr); };
    stack_.mesos.on_wait = [this] { LetSecondOperatorWork(); };
  }

  void Run() {
    Tick();
    stack_.mesos.Run(absl::StrCat("secret set ", kSecret),
                     {.user = "admin", .input = "1"});
    DeployShop();
    Notify(&Feature::SetUp);
    stack_.faults.Begin();
    Operate();
    stack_.faults.End();
    Notify(&Feature::EndFaults);
    if (const char* const reason = AwaitRecovery())
      return stack_.transcript.Fail("the cluster does not recover: ", reason);
    Notify(&Feature::Repair);
    DeployShop();
    world_.RunFor(10s);
    if (!stack_.SettledApps())
      stack_.transcript.Fail("a deployment never ends");
    Notify(&Feature::CheckEnd);
  }

 private:
  struct Choice {
    const Feature* feature;
    Feature::Operation operation;
  };

  template <typename Method, typename... Arguments>
  void Notify(Method method, const Arguments&... arguments) {
    for (const auto& feature : features_) {
      if (!world_.failure()) (*feature.*method)(arguments...);
    }
  }

  void Tick() {
    stack_.Tick();
    Notify(&Feature::Tick);
    world_.After(kTickInterval, "the user looks", [this] { Tick(); });
  }

  // The shop runs beside the scripts, and none of them may keep it from that.
  void DeployShop() {
    Exit exit =
        stack_.mesos.Deploy("shop", GroupJson(stack_.shop.file), "--force");
    if (exit.held()) exit = stack_.mesos.Run(absl::StrCat("promote ", kWeb));
    if (!exit.status.ok())
      stack_.transcript.Fail("the shop cannot be deployed: ", exit.message);
  }

  // Returns the exemption that does not end, or null.
  const char* AwaitRecovery() {
    const char* reason = "the run has failed";
    for (const io::Instant end = world_.now() + 15min;
         reason != nullptr && world_.now() < end && !world_.failure();) {
      world_.RunFor(1s);
      reason = stack_.outages.ExemptionFor(
          Path::Everything(), world_.now() - Outages::kReplacement);
    }
    return reason;
  }

  void Operate() {
    for (const auto& feature : features_) {
      for (const Feature::Operation& each : feature->Operations()) {
        choices_.insert(choices_.end(), stack_.plan.at(each.knob),
                        {feature.get(), each});
      }
    }
    const auto random = world_.NewRandom("stack operator");
    const io::Instant end =
        world_.now() +
        std::chrono::milliseconds(stack_.plan.at("fault-phase-ms"));
    while (!world_.failure() && world_.now() < end) {
      if (!choices_.empty()) {
        const Choice& choice = choices_[random->Below(choices_.size())];
        stack_.faults.BeginOperation();
        busy_ = choice.feature;
        choice.operation.run(*random);
        busy_ = nullptr;
      }
      // A command may leave its work to a server.
      const io::Duration longest = random->Below(3) == 0 ? 12s : 2s;
      world_.RunFor(random->Between(100ms, longest));
      stack_.faults.EndOperation();
    }
  }

  // The first operator's command stands still meanwhile, as after Ctrl-Z, and
  // the servers go on with its work.
  void LetSecondOperatorWork() {
    if (busy_ == nullptr || stack_.plan.at("second-operator") == 0 ||
        second_random_->Below(8) != 0)
      return;
    const Choice& choice = choices_[second_random_->Below(choices_.size())];
    if (!choice.operation.concurrent || choice.feature == busy_) return;
    busy_ = nullptr;
    const std::string login =
        std::exchange(stack_.mesos.login, LoginOf("alice"));
    stack_.transcript.Add("a second operator begins");
    choice.operation.run(*second_random_);
    stack_.transcript.Add("the second operator is done");
    stack_.mesos.login = login;
  }

  World& world_;
  Stack stack_;
  std::vector<std::unique_ptr<Feature>> features_;
  // Each operation is listed as often as its weight says.
  std::vector<Choice> choices_;
  // The feature of the running operation, while a second one may join it.
  const Feature* busy_ = nullptr;
  const std::unique_ptr<io::Random> second_random_ =
      world_.NewRandom("stack second operator");
};

}  // namespace

void RunStackSwarm(World& world, const Plan& plan) {
  const bool has_features =
      std::ranges::any_of(plan.knobs(), [](const Plan::Knob& knob) {
        return knob.kind == Plan::Kind::kWork && knob.value != 0 &&
               !absl::StartsWith(knob.name, "step");
      });
  if (plan.at("steps") != 0 && !has_features)
    return model::RunSteps(world, plan);
  StackSwarm(world, plan).Run();
}

}  // namespace quorate::sim::stack
