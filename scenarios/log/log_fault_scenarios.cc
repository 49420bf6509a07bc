// The replicated log under random faults. Each seed draws the kinds of faults,
// their strength and the workload.

#include "scenarios/scenario.h"
#include "scenarios/support/log_fault_phase.h"
#include "sim/cluster/log/log_recovery.h"

namespace quorate::scenarios {
namespace {

void RunFaultPlan(sim::World& world, int replicas, const LogFaultPlan& plan,
                  int extra, bool builtin_election = true) {
  auto random = world.NewRandom(kNetworkStream);
  sim::LogClusterOptions options;
  options.replicas = replicas;
  options.builtin_election = builtin_election;
  sim::LogCluster log(world, options);
  EXPECT_SOON(log.Converged(), 30s);
  for (int i = 0; i < extra; ++i) log.Add(replicas / 2 + 1);
  world.RunFor(1s);
  log.network().SetOptions(DrawNetwork(*random));
  LogFaultPhase(world, log, plan).Run(60);
  log.network().SetOptions({});
  EXPECT_NOW(sim::AwaitRecovery(world, log) == sim::Recovery::kMust);
}

}  // namespace

// Three members with the built-in election lose nothing under any faults, and
// recover within the protocol's bounds when the faults end.
SCENARIO(RandomFaults, ThreeReplicas) {
  RunFaultPlan(world, 3, DrawFaultPlan(*world.NewRandom("faults")), 0);
}

// Five members give the same guarantees.
SCENARIO(RandomFaults, FiveReplicas) {
  RunFaultPlan(world, 5, DrawFaultPlan(*world.NewRandom("faults")), 0);
}

// Several replicas repeatedly campaign at once, even while there is a leader.
SCENARIO(RandomFaults, CompetingCandidates) {
  auto random = world.NewRandom("faults");
  LogFaultPlan plan = DrawFaultPlan(*random);
  plan.elections = true;
  plan.truncation = random->Below(3) == 0;
  plan.members = random->Below(2) == 0;
  RunFaultPlan(world, random->Below(3) == 0 ? 5 : 3, plan, plan.members ? 2 : 0,
               false);
}

// The leader truncates entries that other replicas have not received yet.
SCENARIO(RandomFaults, WithTruncation) {
  LogFaultPlan plan = DrawFaultPlan(*world.NewRandom("faults"));
  plan.truncation = true;
  RunFaultPlan(world, 3, plan, 0);
}

// The leader adds, removes or swaps one member at a time.
SCENARIO(RandomFaults, WithChangingMembers) {
  LogFaultPlan plan = DrawFaultPlan(*world.NewRandom("faults"));
  plan.members = true;
  plan.truncation = world.NewRandom("truncation")->Below(2) == 0;
  RunFaultPlan(world, 3, plan, 2);
}

}  // namespace quorate::scenarios
