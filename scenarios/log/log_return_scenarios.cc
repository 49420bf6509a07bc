// Old members return during an automatic change of the members, and form a
// majority of the old configuration while the leader has one of the new. The
// checkers fail the run if both sides decide.

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "scenarios/scenario.h"
#include "scenarios/support/log_steps.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

enum class ChangeStep { kNoticed, kPlanned, kBegun, kProposed, kChosen, kDone };
constexpr ChangeStep kChangeSteps[] = {
    ChangeStep::kNoticed,  ChangeStep::kPlanned, ChangeStep::kBegun,
    ChangeStep::kProposed, ChangeStep::kChosen,  ChangeStep::kDone};

// Runs until the leader's next change has reached `step`. There are no appends
// meanwhile, so the next position is that of the change.
bool ReachStep(sim::World& world, sim::LogCluster& log, int leader,
               ChangeStep step) {
  const log::LogStatus before = log.status(leader);
  const auto reached = [&] {
    if (!log.up(leader)) return false;
    const log::LogStatus now = log.status(leader);
    const bool begun = absl::StrContains(now.explanation, "under way");
    const bool chosen = now.config_position > before.config_position;
    switch (step) {
      case ChangeStep::kNoticed:
        return true;
      case ChangeStep::kPlanned:
        return now.metrics.at("log/members_changing") > 0;
      case ChangeStep::kBegun:
        return begun;
      case ChangeStep::kProposed:
        // A majority has voted, and the leader need not know that yet.
        return begun && log.agreement().Chosen().contains(before.learned_upto);
      case ChangeStep::kChosen:
        return chosen;
      case ChangeStep::kDone:
        break;
    }
    return chosen && !begun;
  };
  return world.RunUntil(reached, 60s);
}

// Starts the replicas of `side` and separates them from all others, while
// clients use every leader. Returns whether the log is one again afterwards.
bool SplitAndHeal(sim::World& world, sim::LogCluster& log,
                  const std::vector<int>& side) {
  for (int i : side) {
    for (int other = 0; other < log.size(); ++other) {
      if (!Has(side, other)) log.Cut(i, other);
    }
    if (!log.up(i)) log.Start(i);
  }
  for (int turn = 0; turn < 20; ++turn) {
    for (int leader : log.Leaders()) log.Read(leader);
    Load(world, log, 1);
    world.RunFor(200ms);
  }
  log.HealAll();
  world.RunFor(10s);
  return Acknowledges(world, log, 30s) &&
         world.RunUntil([&] { return Leader(log) >= 0 && log.Converged(); },
                        30s);
}

// Restarts the first three replicas with that --quorum.
bool DeclareQuorum(sim::World& world, sim::LogCluster& log, int quorum) {
  for (int i = 0; i < 3; ++i) {
    log.SetQuorum(i, quorum);
    log.Kill(i);
    log.Start(i);
  }
  return world.RunUntil([&] { return Leader(log) >= 0; }, 30s);
}

bool HasMembers(sim::LogCluster& log, size_t count) {
  return Leader(log) >= 0 && log.Members(Leader(log)).size() == count;
}

}  // namespace

SCENARIO(SplitBrain, AReplacedMemberReturnsAtEveryStep) {
  sim::LogCluster log(world, Electing(3));
  for (ChangeStep step : kChangeSteps) {
    world.RunFor(5s);
    REQUIRE_SOON(HasMembers(log, 3), 30s);
    const int leader = Leader(log);
    std::vector<int> others = log.Members(leader);
    std::erase(others, leader);
    log.LosePower(others[0]);
    const int fresh = log.Add(2);
    REQUIRE_NOW(ReachStep(world, log, leader, step));
    REQUIRE_NOW(SplitAndHeal(world, log, others));
    const bool replaced = Has(log.Members(Leader(log)), fresh);
    EXPECT_NOW(step == ChangeStep::kBegun ||
               replaced == (step > ChangeStep::kBegun));
    const int out = replaced ? others[0] : fresh;
    EXPECT_NOW(log.status(out).metrics["log/recovered"] == 0);
    log.Retire(out);
  }
}

SCENARIO(SplitBrain, TwoDroppedMembersReturnAtEveryStep) {
  sim::LogCluster log(world, Electing(5));
  for (ChangeStep step : kChangeSteps) {
    REQUIRE_SOON(HasMembers(log, 5) && log.Converged(), 60s);
    for (int i : {3, 4}) log.Kill(i);
    REQUIRE_NOW(DeclareQuorum(world, log, 2));
    const int leader = Leader(log);
    REQUIRE_NOW(ReachStep(world, log, leader, step));
    REQUIRE_NOW(SplitAndHeal(world, log, {(leader + 1) % 3, 3, 4}));
    EXPECT_NOW(step == ChangeStep::kBegun ||
               HasMembers(log, step > ChangeStep::kBegun ? 3 : 5));
    REQUIRE_NOW(DeclareQuorum(world, log, 3));
  }
}

SCENARIO(SplitBrain, TwoOfThreeAreCutOffAtEveryStepOfGrowing) {
  sim::LogCluster log(world, Electing(3));
  for (ChangeStep step : kChangeSteps) {
    REQUIRE_SOON(HasMembers(log, 3) && log.Converged(), 60s);
    REQUIRE_NOW(DeclareQuorum(world, log, 3));
    const int leader = Leader(log);
    const std::vector<int> added = {log.Add(3), log.Add(3)};
    REQUIRE_NOW(ReachStep(world, log, leader, step));
    REQUIRE_NOW(SplitAndHeal(world, log, {(leader + 1) % 3, (leader + 2) % 3}));
    REQUIRE_SOON(HasMembers(log, 5) && log.Converged(), 30s);
    for (int i : added) log.Retire(i);
    REQUIRE_NOW(DeclareQuorum(world, log, 2));
  }
}

// New replicas at the addresses of two lost members get no vote, because only
// the old majority can give one. Each replica names the way out.
SCENARIO(SplitBrain, AnAddressGivesNoVoteWithoutTheOldMajority) {
  sim::LogCluster log(world, Electing(3));
  REQUIRE_SOON(Leader(log) >= 0 && log.Converged(), 30s);
  const int survivor = Leader(log);
  world.demand_recovery = nullptr;
  for (int i : {(survivor + 1) % 3, (survivor + 2) % 3}) {
    log.Kill(i);
    log.Wipe(i);
    log.Start(i);
  }
  world.RunFor(60s);
  EXPECT_NOW(log.Leaders().empty());
  for (int i = 0; i < 3; ++i) {
    EXPECT_SAFE(i == survivor || !log.status(i).voting);
    EXPECT_NOW(absl::StrContains(log.status(i).remedy, "mesos-log force"));
  }
}

// The leader removes itself just as it notices a member's higher promise.
SCENARIO(Members, AnOutbidLeaderRemovesItself) {
  sim::LogCluster log(world, 5);
  EXPECT_SOON(log.Converged(), 30s);
  log.Elect(0);
  EXPECT_SOON(Leader(log) == 0, 30s);
  world.RunFor(5s);
  for (int i = 0; i < 4; ++i) log.Cut(4, i);
  log.Elect(4);
  world.RunFor(1s);
  log.Kill(4);
  log.HealAll();
  // Slow disks keep the change in flight meanwhile.
  for (int i = 0; i < 5; ++i)
    log.host(i).SetDiskStall(150ms, world.elapsed() + 5s);
  world.RunFor(world.NewRandom(kScenarioStream)->Between(0s, 3s));
  log.ChangeMembers(0, {}, {0});
  REQUIRE_SOON(log.change_outcome.has_value(), 20s);
  EXPECT_NOW(log.change_outcome->ok());
  log.Elect(1);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// A member promises itself a higher ballot, and is cut off before anyone hears
// of it. When it returns, the leader raises its ballot and keeps its term.
SCENARIO(Members, OneThatLostItsElectionVotesAgain) {
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  log.Elect(0);
  EXPECT_SOON(Leader(log) == 0, 30s);
  world.RunFor(5s);
  // A member that has missed the election learns its ballot from a write.
  EXPECT_NOW(Acknowledges(world, log, 10s));
  const log::LogStatus before = log.status(0);
  EXPECT_SOON(log.status(2).promised_round == before.promised_round, 10s);
  log.Cut(2, 0);
  log.Cut(2, 1);
  log.Elect(2);
  EXPECT_SOON(log.status(2).promised_round > before.promised_round, 10s);
  world.RunFor(1s);
  log.Kill(2);
  log.HealAll();
  world.RunFor(10s);
  log.Kill(1);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  EXPECT_NOW(log.status(0).epoch == before.epoch);
}

}  // namespace quorate::scenarios
