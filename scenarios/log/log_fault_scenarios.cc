// The log under everything at once: each seed draws which faults there are, how
// strong, and what is asked of the log meanwhile.

#include "scenarios/scenario.h"
#include "scenarios/support/log_fault_phase.h"
#include "sim/cluster/log_recovery.h"

namespace quorate::scenarios {
namespace {

void Run(sim::World& world, int replicas, const LogFaultPlan& weather, int extra,
         bool builtin_election = true) {
  auto random = world.NewRandom("weather");
  sim::LogClusterOptions options;
  options.replicas = replicas;
  options.builtin_election = builtin_election;
  sim::LogCluster log(world, options);
  EXPECT_SOON(log.Converged(), 30s);
  for (int i = 0; i < extra; ++i) log.Add(replicas / 2 + 1);
  world.RunFor(1s);
  log.network().SetOptions(DrawNetwork(*random));
  LogFaultPhase(world, log, weather).Blow(60);
  log.network().SetOptions({});
  EXPECT_NOW(sim::AwaitRecovery(world, log) == sim::Recovery::kMust);
}

}  // namespace

// Three members that elect by themselves lose nothing in any weather, and serve
// again within the protocol's bounds when it is over.
SCENARIO(Storm, OfThree) {
  Run(world, 3, DrawFaultPlan(*world.NewRandom("faults")), 0);
}

// The same of five.
SCENARIO(Storm, OfFive) {
  Run(world, 5, DrawFaultPlan(*world.NewRandom("faults")), 0);
}

// Several are asked to lead at once, again and again, whoever leads already.
SCENARIO(Storm, OfRivals) {
  auto random = world.NewRandom("faults");
  LogFaultPlan weather = DrawFaultPlan(*random);
  weather.elections = true;
  weather.truncation = random->Below(3) == 0;
  weather.members = random->Below(2) == 0;
  Run(world, random->Below(3) == 0 ? 5 : 3, weather, weather.members ? 2 : 0,
      false);
}

// Entries are given up while others have yet to get them.
SCENARIO(Storm, WithTruncation) {
  LogFaultPlan weather = DrawFaultPlan(*world.NewRandom("faults"));
  weather.truncation = true;
  Run(world, 3, weather, 0);
}

// Members come and go, one or a swap at a time, by the wish of whoever leads.
SCENARIO(Storm, WithChangingMembers) {
  LogFaultPlan weather = DrawFaultPlan(*world.NewRandom("faults"));
  weather.members = true;
  weather.truncation = world.NewRandom("truncation")->Below(2) == 0;
  Run(world, 3, weather, 2);
}

}  // namespace quorate::scenarios
