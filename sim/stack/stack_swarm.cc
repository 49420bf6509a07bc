#include "sim/stack/stack_swarm.h"

#include <memory>
#include <vector>

#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kTickInterval = 250ms;

// The features are set up and repaired in this order.
constexpr std::unique_ptr<Feature> (*kFeatures[])(Stack&) = {
    NewAccess,         NewHosts,       NewDiskHog,  NewData,
    NewDeployments,    NewJobs,        NewCapacity, NewRequests,
    NewGreedyTeam,     NewBatchWork,   NewNetwork,  NewConnections,
    NewMoves,          NewImports,     NewEvents,   NewHttps,
    NewAppModes,       NewReleases,    NewProjects, NewReplicas,
    NewPlannedChanges, NewDockerNames, NewRestarts, NewAccounts,
    NewWebPages,       NewProblems};

class StackSwarm {
 public:
  StackSwarm(World& world, const Plan& plan)
      : world_(world), stack_(world, plan) {
    for (const auto make : kFeatures) features_.push_back(make(stack_));
    stack_.instances.on_started = [this](const Instance& instance) {
      Notify(&Feature::OnStarted, instance);
    };
    stack_.instances.on_ended = [this](const Instance& instance) {
      Notify(&Feature::OnEnded, instance);
    };
  }

  void Run() {
    Tick();
    Notify(&Feature::SetUp);
    CheckIfSettled();
    stack_.outages.Begin();
    Operate();
    stack_.outages.End();
    Notify(&Feature::EndFaults);
    world_.RunFor(1s);
    if (!world_.RunUntil([&] { return stack_.outages.calm(); }, 15min)) {
      return stack_.transcript.Fail("the cluster does not become calm");
    }
    CheckIfSettled();
    Notify(&Feature::Repair);
    world_.RunFor(10s);
    if (!CheckIfSettled()) stack_.transcript.Fail("a deployment never ends");
    Notify(&Feature::CheckEnd);
  }

 private:
  template <typename Method, typename... Arguments>
  void Notify(Method method, const Arguments&... arguments) {
    for (const auto& feature : features_) {
      if (!world_.failure()) (*feature.*method)(arguments...);
    }
  }

  void Tick() {
    stack_.outages.Tick();
    Notify(&Feature::Tick);
    world_.After(kTickInterval, "the user looks", [this] { Tick(); });
  }

  bool CheckIfSettled() {
    const std::optional<Apps> apps = stack_.SettledApps();
    if (apps) Notify(&Feature::OnSettled, *apps);
    return apps.has_value();
  }

  void Operate() {
    // Each operation is listed as often as its weight says.
    std::vector<Feature::Operation> choices;
    for (const auto& feature : features_) {
      for (const Feature::Operation& each : feature->Operations()) {
        choices.insert(choices.end(), stack_.plan.at(each.knob), each);
      }
    }
    const auto random = world_.NewRandom("stack operator");
    const io::Instant end =
        world_.now() +
        std::chrono::milliseconds(stack_.plan.at("fault-phase-ms"));
    while (!world_.failure() && world_.now() < end) {
      if (!choices.empty()) choices[random->Below(choices.size())].run(*random);
      world_.RunFor(random->Between(100ms, 12s));
      CheckIfSettled();
    }
  }

  World& world_;
  Stack stack_;
  std::vector<std::unique_ptr<Feature>> features_;
};

}  // namespace

void RunStackSwarm(World& world, const Plan& plan) {
  StackSwarm(world, plan).Run();
}

}  // namespace quorate::sim::stack
