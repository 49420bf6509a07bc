// Runs without random faults, which know exactly what must follow. A run either
// draws steps on the model (sim/user/model), or takes one of the scripts here
// through random settings. A script is only for what the model does not check.
// Swarm.Marathon has the concurrent requests and the random faults, under which
// few of these invariants could be judged.

#include <vector>

#include "absl/strings/match.h"
#include "glog/logging.h"
#include "scenarios/marathon/engine/user.h"
#include "scenarios/scenario.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/user/model/run.h"

namespace quorate::scenarios::engine {
namespace {

namespace model = sim::stack::model;

std::vector<Operation> AllOperations() {
  std::vector<Operation> all;
  for (const auto list :
       {AppOperations, ModeOperations, ServiceOperations, PlacementOperations,
        VolumeOperations, NetworkOperations, RecoveryOperations}) {
    for (const Operation& operation : list()) all.push_back(operation);
  }
  return all;
}

sim::Plan DrawEnginePlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("engine plan");
  sim::Plan plan;
  plan.Add({"agents", Kind::kSize, 3 + random->Below(2), 3, 4});
  plan.Add({"suspicion", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"one-per-offer", Kind::kOption, random->Below(4) / 3, 0, 1});
  // These are the percentages of the checkpoints, and of the changes under way,
  // at which a program is restarted.
  plan.Add({"restarts", Kind::kStrength, 25 * random->Below(4), 0, 100});
  plan.Add({"disturbances", Kind::kStrength, 25 * random->Below(3), 0, 100});
  // Steps cost thirty times as much as a script, so few seeds draw them. The
  // others take the scripts in turn.
  constexpr uint64_t kPeriod = 16;
  const bool has_steps = seed % kPeriod == 0;
  const std::vector<Operation> all = AllOperations();
  for (size_t i = 0; i < all.size(); ++i) {
    const bool is_due = !has_steps && i == (seed - seed / kPeriod) % all.size();
    plan.Add({all[i].name, Kind::kOption, is_due, 0, 1});
  }
  model::DrawSteps(*random->Split("steps"), has_steps, plan);
  return plan;
}

// The first host has all servers.
sim::Plan StackPlanOf(const sim::Plan& plan) {
  sim::Plan result =
      sim::stack::CalmStackPlan(plan.at("agents"), /*master_hosts=*/1);
  for (const sim::Plan::Knob& knob : plan.knobs()) {
    if (absl::StartsWith(knob.name, "step"))
      CHECK(result.Set(knob.name, knob.value).ok());
  }
  return result;
}

void RunEngineSwarm(sim::World& world, const sim::Plan& plan) {
  if (plan.at("steps") != 0) return model::RunSteps(world, StackPlanOf(plan));
  for (const Operation& operation : AllOperations()) {
    if (plan.at(operation.name) == 0) continue;
    User user(world, plan);
    operation.run(user);
    return user.Finish();
  }
}

const Registration engine_swarm({"Swarm.Engine", nullptr, DrawEnginePlan,
                                 RunEngineSwarm});

}  // namespace
}  // namespace quorate::scenarios::engine
