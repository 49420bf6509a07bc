// Each run takes one feature of Marathon through random settings and steps, and
// knows exactly what must follow. Swarm.Marathon has the concurrent requests
// and the random faults, under which few of these promises could be judged.

#include <vector>

#include "scenarios/marathon/engine/user.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios::engine {
namespace {

std::vector<Operation> AllOperations() {
  std::vector<Operation> all;
  for (const auto list :
       {AppOperations, DeploymentOperations, ModeOperations, ServiceOperations,
        PlacementOperations, VolumeOperations, TransferOperations,
        NetworkOperations, RecoveryOperations}) {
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
  // Consecutive seeds take the operations in turn.
  const std::vector<Operation> all = AllOperations();
  for (size_t i = 0; i < all.size(); ++i)
    plan.Add({all[i].name, Kind::kOption, i == seed % all.size(), 0, 1});
  return plan;
}

void RunEngineSwarm(sim::World& world, const sim::Plan& plan) {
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
