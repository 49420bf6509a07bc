// The replicated log alone, under every fault that its fault model allows.

#include <algorithm>

#include "scenarios/scenario.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

// Injects or heals one random fault, or starts an election.
void InjectOrHealFault(sim::LogCluster& log, io::Random& random) {
  const int i = static_cast<int>(random.Below(log.size()));
  const int j = static_cast<int>(random.Below(log.size()));
  switch (random.Below(12)) {
    case 0:
      if (log.up(i)) log.Kill(i);
      break;
    case 1:
      if (log.up(i)) log.LosePower(i);
      break;
    case 2:
      if (log.up(i)) {
        const bool power = random.Below(2) != 0;
        log.process(i).DieAtDiskCall(1 + random.Below(30), power);
      }
      break;
    case 3:
    case 4:
    case 5:
      if (!log.up(i)) log.Start(i);
      break;
    case 6:
      if (i != j) log.network().Cut(log.host(i).ip(), log.host(j).ip());
      break;
    case 7:
      log.network().ClearAllFaults();
      break;
    case 8:
      if (log.up(i)) log.process(i).Pause();
      break;
    case 9:
      log.process(i).Resume();
      break;
    default:
      log.Elect(i);
      break;
  }
}

// Heals all faults, lets deposed leaders step down, elects replica 0, and waits
// until all replicas have caught up.
void HealAndAwaitProgress(sim::World& world, sim::LogCluster& log) {
  log.HealAll();
  world.RunFor(3s);
  log.Elect(0);
  EXPECT_SOON(log.Leaders() == std::vector<int>{0}, 30s);
  const uint64_t before = log.acknowledged();
  log.Append(0);
  EXPECT_SOON(log.acknowledged() > before, 10s);
  EXPECT_SOON(log.Converged(), 10s);
}

// The replicas reconnect promptly after a long partition. TCP's exponential
// retransmission back-off alone would take another 11 s.
SCENARIO(Log, ReplicasReconnectPromptlyAfterALongPartition) {
  sim::LogCluster log(world, {.replicas = 3, .builtin_election = true});
  sim::NetworkOptions patient;
  patient.min_stall = patient.max_stall = 60s;
  log.network().SetOptions(patient);
  EXPECT_SOON(!log.Leaders().empty(), 30s);
  for (int i : {0, 1, 2}) log.Cut(i, (i + 1) % 3);
  world.RunFor(14s);
  EXPECT_NOW(log.Leaders().empty());
  log.network().ClearAllFaults();
  EXPECT_SOON(!log.Leaders().empty(), 10s);
}

void AppendEverywhere(sim::LogCluster& log) {
  for (int leader : log.Leaders()) log.Append(leader);
}

void RunRandomFaults(sim::World& world, int replicas) {
  auto random = world.NewRandom(kFaultPhaseStream);
  sim::LogCluster log(world, replicas);
  EXPECT_SOON(log.Converged(), 30s);
  for (int step = 0; step < 60 && !world.failure(); ++step) {
    InjectOrHealFault(log, *random);
    AppendEverywhere(log);
    world.RunFor(random->Between(1ms, 400ms));
  }
  HealAndAwaitProgress(world, log);
}

}  // namespace

// Acknowledged entries survive crashes, power losses, pauses and partitions
// of any of three replicas, at any moment, and the log goes on afterwards.
SCENARIO(Log, ThreeReplicasSurviveRandomFaults) { RunRandomFaults(world, 3); }

// Five replicas, of which any three are a majority, give the same guarantee.
SCENARIO(Log, FiveReplicasSurviveRandomFaults) { RunRandomFaults(world, 5); }

// Two candidates that cannot reach each other need the same third replica,
// which loses power during a promise. If it forgot a promise that it had sent,
// both candidates would have a majority.
SCENARIO(Log, TheAcceptorInBothQuorumsLosesPower) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  for (int turn = 0; turn < 10 && !world.failure(); ++turn) {
    const int first = static_cast<int>(random->Below(3));
    const int second = static_cast<int>((first + 1 + random->Below(2)) % 3);
    const int acceptor = 3 - first - second;
    log.Elect(first);
    world.RunFor(500ms);
    log.Cut(first, second);
    log.process(acceptor).DieAtDiskCall(1 + random->Below(16), true);
    log.Elect(second);
    for (int i = 0; i < 4; ++i) {
      AppendEverywhere(log);
      world.RunFor(random->Between(100us, 2ms));
    }
    if (!log.up(acceptor)) log.Start(acceptor);
    for (int i = 0; i < 4; ++i) {
      AppendEverywhere(log);
      world.RunFor(random->Between(10ms, 400ms));
    }
    log.HealAll();
    world.RunFor(random->Between(10ms, 3s));
  }
  HealAndAwaitProgress(world, log);
}

// One disk is so slow that two large votes queue up, which together do not fit
// into the journal. The replica writes them one after the other.
SCENARIO(Log, ASlowDiskGetsMoreThanFits) {
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  log.Elect(0);
  EXPECT_SOON(!log.Leaders().empty(), 10s);
  log.host(2).SetDiskStall(50ms);
  for (int i = 0; i < 4; ++i) {
    const uint64_t before = log.acknowledged();
    log.Append(0, 100 << 10);
    EXPECT_SOON(log.acknowledged() > before, 20s);
  }
  log.host(2).SetDiskStall({});
  EXPECT_SOON(log.Converged(), 30s);
  log.Retire(1);
  const uint64_t before = log.acknowledged();
  log.Append(0);
  EXPECT_SOON(log.acknowledged() > before, 20s);
}

// A failed sync ends the process, because the state of the disk is uncertain
// until the next incarnation reads it back.
SCENARIO(Log, AReplicaWhoseDiskFailsExits) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  log.Elect(0);
  EXPECT_SOON(log.Leaders() == std::vector<int>{0}, 10s);
  for (int turn = 0; turn < 5 && !world.failure(); ++turn) {
    const int i = static_cast<int>(random->Below(3));
    // On a full disk the replica continues in its preallocated space.
    const bool fails = random->Below(2) == 0;
    log.host(i).files().failing_syncs = fails ? 1 : 0;
    log.host(i).files().SetFull(!fails);
    for (int k = 0; k < 5 && log.up(i); ++k) {
      AppendEverywhere(log);
      world.RunFor(random->Between(1ms, 500ms));
    }
    EXPECT_NOW(!log.up(i) || !fails || log.Leaders().empty());
    if (!log.up(i)) {
      EXPECT_NOW(log.process(i).ended()->code == io::kExitDiskFailure);
    }
    log.host(i).files().failing_syncs = 0;
    log.host(i).files().SetFull(false);
    if (log.up(i)) log.Kill(i);
    if (random->Below(2) == 0) log.LosePower(i);
    log.Start(i);
    log.Elect(0);
    world.RunFor(3s);
  }
  HealAndAwaitProgress(world, log);
}

// Entries that a single-replica log acknowledged survive a power loss.
SCENARIO(Log, OneReplicaKeepsWhatItAcknowledged) {
  auto random = world.NewRandom(kFaultPhaseStream);
  sim::LogCluster log(world, 1);
  for (int run = 0; run < 8 && !world.failure(); ++run) {
    log.Elect(0);
    EXPECT_SOON(!log.Leaders().empty(), 10s);
    for (int i = 0; i < 5; ++i) {
      log.Append(0);
      world.RunFor(random->Between(0ms, 3ms));
    }
    log.LosePower(0);
    log.Start(0);
  }
  EXPECT_SOON(log.Converged(), 10s);
}

// Two of three replicas can acknowledge appends; one alone cannot.
SCENARIO(Log, AMinorityDoesNotAcknowledge) {
  sim::LogCluster log(world, 3);
  REQUIRE_SOON(log.Converged(), 30s);
  log.Elect(0);
  REQUIRE_SOON(log.Leaders() == std::vector<int>{0}, 10s);
  log.Kill(1);
  log.Kill(2);
  const uint64_t before = log.acknowledged();
  log.Append(0);
  world.RunFor(10s);
  EXPECT_SAFE(log.acknowledged() == before);
  EXPECT_NOW(log.Leaders().empty());
  log.Start(1);
  log.Elect(0);
  EXPECT_SOON(!log.Leaders().empty(), 10s);
  log.Append(0);
  EXPECT_SOON(log.acknowledged() > before, 10s);
}

}  // namespace quorate::scenarios
