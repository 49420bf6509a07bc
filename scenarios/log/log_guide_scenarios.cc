// Operator procedures on the masters' log, in the right and in wrong orders,
// and failures of the masters' machines.

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "scenarios/scenario.h"
#include "scenarios/support/log_steps.h"
#include "sim/cluster/log/log_recovery.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

using State = log::LogStatus::State;

std::vector<int> Shuffled(std::vector<int> list, io::Random& random) {
  for (size_t i = list.size(); i > 1; --i) {
    std::swap(list[i - 1], list[random.Below(i)]);
  }
  return list;
}

void Restart(sim::LogCluster& log, int i) {
  log.Kill(i);
  log.Start(i);
}

// Flips one bit in each sector of the records of the stopped replica `i`.
// Returns false if it has none on disk, because they are still in the journal.
bool DamageRecords(sim::LogCluster& log, int i) {
  log.disks().SetState(i, sim::DiskState::kDamaged);
  bool any = false;
  for (auto& [path, node] : log.Files(i)) {
    if (!absl::StrContains(path, "/records/")) continue;
    for (size_t at = 100; at < node->content.size();
         at += sim::FileSystem::kSectorBytes) {
      if (node->content[at] == '\0') continue;
      node->content[at] ^= 0x10;
      any = true;
    }
    node->durable = node->content;
  }
  return any;
}

}  // namespace

// S5. Replacing a master. If the old machine is switched on after its
// replacement has joined, it has no vote and disturbs no member.
SCENARIO(Members, AReplacedMasterThatReturnsHasNoVote) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  REQUIRE_SOON(Leader(log) >= 0, 30s);
  Load(world, log, 10);
  const int old = static_cast<int>(random->Below(3));
  log.Kill(old);
  const int fresh = log.Add(2);
  REQUIRE_NOW(ChangeMembers(world, log, {fresh}, {old}));
  Load(world, log, 10);
  log.Start(old);
  REQUIRE_SOON(log.status(old).state == State::kJoining, 30s);
  EXPECT_SOON(world.faults().of(sim::Fault::kReplacedReturns) > 0, 10s);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  // Three replicas can now reach each other again, but only two of them vote.
  log.Retire((old + 1) % 3);
  log.Retire((old + 2) % 3);
  world.RunFor(5s);
  EXPECT_NOW(log.Leaders().empty());
  EXPECT_SAFE(!log.status(old).voting);
}

// S7. A disk is wiped, and another master dies before the replacement can vote.
// The log waits for the dead master and loses nothing.
SCENARIO(Members, AWipedDiskAndThenAnotherDeath) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  REQUIRE_SOON(Leader(log) >= 0, 30s);
  Load(world, log, static_cast<int>(random->Below(20)));
  const int wiped = static_cast<int>(random->Below(3));
  const int dies = static_cast<int>((wiped + 1 + random->Below(2)) % 3);
  log.LosePower(wiped);
  log.Wipe(wiped);
  log.Start(wiped);
  world.RunFor(random->Between(0ms, 500ms));
  log.LosePower(dies);
  world.RunFor(5s);
  const uint64_t before = log.acknowledged();
  Load(world, log, 400);
  EXPECT_SAFE(log.acknowledged() == before);
  EXPECT_NOW(log.Leaders().empty());
  log.Start(dies);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  EXPECT_SOON(log.Converged(), 20s);
}

// S10. From three masters to five: each is restarted with the larger --quorum,
// and two are added, in whatever order the operator does it. The members
// follow, and appends go on throughout.
SCENARIO(Members, ThreeBecomeFiveInAnyOrderOfSteps) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  // Steps 0 to 2 restart that replica; steps 3 and 4 add one.
  for (int step : Shuffled({0, 1, 2, 3, 4}, *random)) {
    if (step < 3) {
      log.SetQuorum(step, 3);
      Restart(log, step);
    } else {
      log.Add(3);
    }
    world.RunFor(random->Between(0s, 10s));
    EXPECT_NOW(Acknowledges(world, log, 30s));
  }
  EXPECT_SOON(Leader(log) >= 0 && log.Members(Leader(log)).size() == 5, 3min);
  // Five members tolerate two failures.
  const int leader = Leader(log);
  log.Retire((leader + 1) % 5);
  log.Retire((leader + 2) % 5);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// S17. A master of another cluster appears at a member's address. Each side
// rejects the other's messages.
SCENARIO(Members, AMasterOfAnotherClusterIsRefused) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const std::string ours = log.status(Leader(log)).cluster_id;
  const int foreign = log.AddForeign(1);
  for (int i = 0; i < 3; ++i) log.Cut(foreign, i);
  EXPECT_SOON(log.status(foreign).state == State::kLeading, 30s);
  const std::string theirs = log.status(foreign).cluster_id;
  EXPECT_NOW(ours != theirs);
  log.network().ClearAllFaults();
  EXPECT_SOON(!log.status(foreign).refusals.empty(), 30s);
  world.Took(sim::Fault::kWrongPath, log.host(foreign).name());
  const uint64_t before = log.acknowledged();
  for (int i = 0; i < 200 && !world.failure(); ++i) {
    for (int leader : log.Leaders()) {
      if (leader != foreign) log.Append(leader);
    }
    world.RunFor(20ms);
  }
  EXPECT_NOW(log.acknowledged() > before + 100);
  for (int i = 0; i < 3; ++i) EXPECT_NOW(log.status(i).cluster_id == ours);
  EXPECT_NOW(log.status(foreign).cluster_id == theirs);
  EXPECT_NOW(log.status(foreign).state == State::kLeading);
}

// S19. The same records are damaged on two of three replicas. Both fetch them
// from the third.
SCENARIO(Damage, OfTheSameRecordsOnTwoOfThree) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int i = 0; i < 20; ++i) EXPECT_NOW(Acknowledges(world, log, 10s));
  EXPECT_SOON(log.Converged(), 10s);
  // A checkpoint brings the records to the disk.
  for (int i = 0; i < 3; ++i) Restart(log, i);
  EXPECT_SOON(Leader(log) >= 0 && log.Converged(), 30s);
  const int whole = static_cast<int>(random->Below(3));
  bool any_damaged = false;
  for (int i = 0; i < 3; ++i) {
    if (i == whole) continue;
    log.Kill(i);
    any_damaged = DamageRecords(log, i) || any_damaged;
  }
  log.Start((whole + 1) % 3);
  world.RunFor(random->Between(0s, 3s));
  log.Start((whole + 2) % 3);
  EXPECT_SOON(Leader(log) >= 0 && log.Converged(), 60s);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  double repaired = 0;
  for (int i = 0; i < 3; ++i) {
    EXPECT_SOON(log.up(i) && log.status(i).metrics["log/damaged"] == 0, 60s);
    repaired += log.status(i).metrics["log/repaired"];
    EXPECT_NOW(world.RunUntil(sim::HasReadAll(world, log, i), 60s));
  }
  EXPECT_NOW(!any_damaged || repaired > 0);
}

// S28. Wall clocks are days apart, repeat a second, and jump by hours while
// leaders change. The log does not depend on wall clocks.
SCENARIO(Log, ClocksThatJumpMeanNothing) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  for (int i = 0; i < 3; ++i) {
    log.host(i).clock().SetWallOffset(random->Between(-24h, 24h));
  }
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int i = 0; i < 3; ++i) log.host(i).clock().JumpWall(-1s);
  for (int turn = 0; turn < 6 && !world.failure(); ++turn) {
    const int i = static_cast<int>(random->Below(3));
    log.host(i).clock().JumpWall(random->Between(-1h, 1h));
    Load(world, log, 20);
    log.Read(i);
    EXPECT_SOON(Leader(log) >= 0, 30s);
    if (random->Below(2) == 0) Restart(log, Leader(log));
    EXPECT_NOW(Acknowledges(world, log, 30s));
  }
  EXPECT_SOON(log.Converged(), 10s);
}

// S29. A returning replica fetches the entries that it missed while the leader
// truncates them.
SCENARIO(Log, TruncationRacesWithCatchingUp) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  for (int turn = 0; turn < 4 && !world.failure(); ++turn) {
    EXPECT_SOON(Leader(log) >= 0 && log.Converged(), 30s);
    const int late = (Leader(log) + 1) % 3;
    log.Kill(late);
    Load(world, log, 60);
    log.Start(late);
    for (int i = 0; i < 40 && !world.failure(); ++i) {
      if (Leader(log) >= 0) {
        const int leader = Leader(log);
        const uint64_t learned = log.status(leader).learned_upto;
        log.Truncate(leader, learned - std::min<uint64_t>(learned, 2));
        log.Append(leader);
      }
      world.RunFor(random->Between(100us, 20ms));
    }
  }
  EXPECT_SOON(Leader(log) >= 0 && log.Converged(), 30s);
  EXPECT_NOW(log.status(0).base > 60);
}

// S31. All machines repeatedly lose power during appends. Every acknowledged
// entry survives.
SCENARIO(Log, AllLosePowerAtOnce) {
  auto random = world.NewRandom(kScenarioStream);
  const int replicas = random->Below(2) == 0 ? 3 : 5;
  sim::LogCluster log(world, Electing(replicas));
  for (int turn = 0; turn < 6 && !world.failure(); ++turn) {
    EXPECT_SOON(Leader(log) >= 0, 30s);
    Load(world, log, static_cast<int>(random->Below(10)));
    for (int leader : log.Leaders()) log.Append(leader, 20 << 10);
    world.RunFor(random->Between(0us, 3ms));
    for (int i = 0; i < replicas; ++i) log.LosePower(i);
    std::vector<int> all;
    for (int i = 0; i < replicas; ++i) all.push_back(i);
    for (int i : Shuffled(all, *random)) {
      world.RunFor(random->Between(0s, 2s));
      log.Start(i);
    }
  }
  EXPECT_NOW(Acknowledges(world, log, 30s));
  EXPECT_SOON(log.Converged(), 20s);
}

// A leader that is about to be stopped hands over. Its successor leads before
// any election timeout expires.
SCENARIO(Log, ALeaderHandsOver) {
  sim::LogCluster log(world, Electing(3));
  auto random = world.NewRandom(kScenarioStream);
  EXPECT_SOON(Leader(log) >= 0, 30s);
  Load(world, log, static_cast<int>(random->Below(50)));
  EXPECT_NOW(Acknowledges(world, log, 10s));
  const int old = Leader(log);
  log.TransferLeadership(old);
  const io::Duration noticed =
      sim::LogClusterOptions::SmallLog().min_election_timeout;
  EXPECT_SOON(Leader(log) >= 0 && Leader(log) != old, noticed);
  log.Kill(old);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  log.Start(old);
  EXPECT_SOON(log.Converged(), 30s);
}

// Rolling restart. The masters restart one at a time, and the log is never
// without a leader for long.
SCENARIO(Log, ARollingRestartStopsNothing) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int i : Shuffled({0, 1, 2}, *random)) {
    Restart(log, i);
    EXPECT_SOON(log.status(i).voting, 30s);
    EXPECT_NOW(Acknowledges(world, log, 15s));
  }
  EXPECT_SOON(log.Converged(), 10s);
}

// First start. The log initializes itself once all masters that --quorum
// implies are up, and decides nothing before.
SCENARIO(Members, AFirstStartWaitsForAll) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  const int late = static_cast<int>(random->Below(3));
  log.Kill(late);
  world.RunFor(random->Between(1s, 60s));
  EXPECT_SAFE(log.Leaders().empty() && log.acknowledged() == 0);
  log.Start(late);
  EXPECT_SOON(Leader(log) >= 0, 60s);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  EXPECT_NOW(log.Members(Leader(log)).size() == 3);
}

}  // namespace quorate::scenarios
