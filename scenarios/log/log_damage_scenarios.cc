// The replicated log on faulty disks: written data is damaged, stale or
// missing.

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/log/storage/superblock.h"
#include "scenarios/scenario.h"
#include "scenarios/support/log_steps.h"
#include "sim/cluster/log/log_recovery.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

using State = log::LogStatus::State;
using Sectors = std::function<void(std::string& sector)>;
constexpr size_t kSector = sim::FileSystem::kSectorBytes;
constexpr size_t kCopySectors = log::Superblock::kCopyBytes / kSector;

sim::LogClusterOptions Electing() {
  sim::LogClusterOptions options;
  options.builtin_election = true;
  return options;
}

void Flip(std::string& sector) { sector[sector.size() / 3] ^= 0x20; }
void Zero(std::string& sector) { sector.assign(sector.size(), '\0'); }
bool IsZero(const std::string& sector) {
  return sector.find_first_not_of('\0') == std::string::npos;
}

// Applies `damage` to the non-empty sectors that `chosen` selects by path and
// index, on the disk of the stopped replica `i`.
void Damage(sim::LogCluster& log, int i, const Sectors& damage,
            const std::function<bool(const std::string&, size_t)>& chosen) {
  log.disks().SetState(i, sim::DiskState::kDamaged);
  for (auto& [path, node] : log.Files(i)) {
    for (size_t at = 0; at < node->content.size(); at += kSector) {
      if (!chosen(path, at / kSector)) continue;
      std::string sector = node->content.substr(at, kSector);
      if (IsZero(sector)) continue;
      damage(sector);
      if (node->content.compare(at, kSector, sector) == 0) continue;
      log.host(i).world().Took(
          IsZero(sector) ? sim::Fault::kSectorZeroed : sim::Fault::kBitFlipped,
          log.host(i).name());
      node->content.replace(at, sector.size(), sector);
    }
    node->durable = node->content;
  }
}

bool InJournal(const std::string& path) {
  return absl::StrContains(path, "/journal.");
}

// Returns the number of the journal frame that contains `sector`.
uint64_t FrameOf(const std::string& sector) {
  uint64_t frame = 0;
  for (size_t i = 0; i < 8; ++i) {
    const char byte = sector[sector.size() - 8 + i];
    frame |= uint64_t{static_cast<unsigned char>(byte)} << (8 * i);
  }
  return frame;
}

// Zeroes the last large frame in the journal of the stopped replica `i`, as if
// it had never been written. Returns false if there is no such frame.
bool LoseLargeFrame(sim::LogCluster& log, int i) {
  const auto in_journal = [](const std::string& path, size_t) {
    return InJournal(path);
  };
  std::map<uint64_t, int> frames;
  Damage(
      log, i, [&](std::string& sector) { ++frames[FrameOf(sector)]; },
      in_journal);
  uint64_t large = 0;
  for (const auto& [frame, sectors] : frames) {
    if (frame != 0 && sectors > 60) large = frame;
  }
  Damage(
      log, i,
      [&](std::string& sector) {
        if (large != 0 && FrameOf(sector) == large) Zero(sector);
      },
      in_journal);
  return large != 0;
}

// Flips a bit in every sector of the stopped replica `i`, except in the given
// copy of its superblock.
void FlipAllBut(sim::LogCluster& log, int i, uint64_t copy) {
  Damage(log, i, Flip, [&](const std::string& path, size_t sector) {
    return !absl::EndsWith(path, "/superblock") ||
           sector / kCopySectors != copy;
  });
}

// True if there is one leader and all running replicas have caught up.
bool Serves(sim::LogCluster& log) {
  return log.Leaders().size() == 1 && log.Converged();
}

// Appends through replica 0, the leader, and waits for the acknowledgement.
bool AppendAt0(sim::World& world, sim::LogCluster& log, size_t bytes = 0) {
  const auto listens = [&] { return log.up(0) && !log.process(0).paused(); };
  if (!world.RunUntil(listens, 5s)) return false;
  const uint64_t before = log.acknowledged();
  log.Append(0, bytes);
  return world.RunUntil([&] { return log.acknowledged() > before; }, 5s);
}

void StartReplicas(sim::LogCluster& log, const std::vector<int>& replicas) {
  for (int i : replicas) log.Start(i);
}

// Makes replica `asked` campaign. Returns true if any replica leads in `time`.
bool ElectsALeader(sim::World& world, sim::LogCluster& log, int asked,
                   io::Duration time) {
  log.Elect(asked);
  return world.RunUntil([&] { return !log.Leaders().empty(); }, time);
}

// Makes replica 0 the leader of a three-replica log and kills replica 2.
bool BeginWithoutTheThird(sim::World& world, sim::LogCluster& log) {
  if (!world.RunUntil([&] { return log.Converged(); }, 30s)) return false;
  if (!ElectsALeader(world, log, 0, 10s) || !AppendAt0(world, log)) {
    return false;
  }
  world.RunFor(2s);
  log.Kill(2);
  return true;
}

}  // namespace

// Two of three replicas acknowledge an entry. It is then damaged on one while
// the other is down. The log waits for the intact copy instead of choosing
// another entry.
SCENARIO(Damage, OfTheLatestVotes) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_NOW(BeginWithoutTheThird(world, log));
  for (uint64_t n = 1 + random->Below(3); n > 0; --n) {
    EXPECT_NOW(AppendAt0(world, log, random->Below(2) * (30 << 10)));
  }
  if (random->Below(2) == 0) world.RunFor(1s);
  log.LosePower(0);
  log.LosePower(1);
  // Damages all votes of replica 1, wherever they are stored.
  const bool records = random->Below(2) == 0;
  Damage(log, 1, Flip, [&](const std::string& path, size_t) {
    return InJournal(path) || (records && absl::StrContains(path, "/records/"));
  });
  StartReplicas(log, {1, 2});
  ElectsALeader(world, log, static_cast<int>(1 + random->Below(2)), 5s);
  log.Append(1);
  log.Append(2);
  world.RunFor(3s);
  log.Start(0);
  EXPECT_NOW(ElectsALeader(world, log, 0, 30s));
  EXPECT_SOON(log.Converged(), 20s);
}

// A large vote is written only once. The identifier that reveals its loss is
// written separately.
SCENARIO(Damage, OfTheLatestLargeVote) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_NOW(BeginWithoutTheThird(world, log));
  EXPECT_NOW(AppendAt0(world, log, 60 << 10));
  log.LosePower(0);
  log.LosePower(1);
  EXPECT_NOW(LoseLargeFrame(log, 1));
  Damage(log, 1, Zero, [](const std::string& path, size_t) {
    return absl::StrContains(path, "/records/") && absl::EndsWith(path, ".log");
  });
  StartReplicas(log, {1, 2});
  ElectsALeader(world, log, static_cast<int>(1 + random->Below(2)), 5s);
  world.RunFor(3s);
  log.Start(0);
  EXPECT_NOW(ElectsALeader(world, log, 0, 30s));
  EXPECT_SOON(log.Converged(), 20s);
}

// Every sector of one replica has a flipped bit, except one superblock copy.
// The replica serves no wrong data, fetches what it lost, and votes again.
SCENARIO(Damage, OfEverythingOnOneDisk) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing());
  EXPECT_SOON(log.Leaders().size() == 1, 30s);
  for (int i = 0; i < 100; ++i) {
    for (int leader : log.Leaders()) log.Append(leader, random->Below(3000));
    world.RunFor(2ms);
  }
  EXPECT_SOON(log.Converged(), 10s);
  const int victim = static_cast<int>(random->Below(3));
  if (random->Below(2) == 0) {
    log.Kill(victim);
  } else {
    log.LosePower(victim);
  }
  FlipAllBut(log, victim, random->Below(4));
  log.Start(victim);
  EXPECT_SOON(log.Leaders().size() == 1 && log.status(victim).voting, 30s);
  EXPECT_SOON(Serves(log) && log.status(victim).metrics["log/damaged"] == 0,
              60s);
  // The lost votes may matter until a new leader has been elected. After that
  // the repaired replica counts toward the quorum, even with another one down.
  const int leader = log.Leaders()[0];
  log.Kill(leader);
  log.Start(leader);
  EXPECT_SOON(Serves(log), 30s);
  // The repair survives a restart.
  log.Kill(victim);
  log.Start(victim);
  log.Retire((victim + 1) % 3);
  const uint64_t before = log.acknowledged();
  EXPECT_SOON((log.Leaders().size() == 1 &&
               (log.Append(log.Leaders()[0]), log.acknowledged() > before)),
              30s);
}

// A record is damaged on a running replica that cannot reach its peers. The
// peers truncate the record away, and the replica continues.
SCENARIO(Damage, OfARecordThatTheOthersTruncate) {
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  for (int i = 0; i < 30; ++i) EXPECT_NOW(AppendAt0(world, log));
  EXPECT_SOON(log.Converged(), 10s);
  // A checkpoint brings the records to the disk.
  log.Kill(2);
  log.Start(2);
  EXPECT_SOON(log.Converged(), 10s);
  log.Cut(2, 0);
  log.Cut(2, 1);
  std::optional<absl::Status> read;
  Damage(log, 2, Flip, [](const std::string& path, size_t) {
    return absl::StrContains(path, "/records/");
  });
  EXPECT_NOW(log.node(2) != nullptr);
  log.node(2)->Read(log.status(2).base, log.status(2).learned_upto,
                    [&](absl::StatusOr<log::LogNode::Range> range) {
                      read = range.status();
                    });
  EXPECT_SOON(read.has_value(), 5s);
  EXPECT_NOW(AppendAt0(world, log));
  log.Truncate(0, log.status(0).learned_upto - 1);
  EXPECT_NOW(AppendAt0(world, log));
  EXPECT_SOON(log.status(0).base > 20, 5s);
  log.network().ClearAllFaults();
  EXPECT_SOON(log.Converged() && log.status(2).base > 20, 20s);
  EXPECT_NOW(log.status(2).metrics["log/damaged"] == 0);
}

// A replica without peers keeps appending after a damaged record, and reports
// the damage.
SCENARIO(Damage, OfARecordOfTheOnlyReplica) {
  sim::LogCluster log(world, 1);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  for (int i = 0; i < 30; ++i) EXPECT_NOW(AppendAt0(world, log));
  log.Kill(0);
  log.Start(0);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  Damage(log, 0, Flip, [](const std::string& path, size_t) {
    return absl::StrContains(path, "/records/");
  });
  std::optional<absl::Status> read;
  EXPECT_NOW(log.node(0) != nullptr);
  log.node(0)->Read(log.status(0).base, 20,
                    [&](absl::StatusOr<log::LogNode::Range> range) {
                      read = range.status();
                    });
  EXPECT_SOON(read.has_value(), 5s);
  EXPECT_NOW(absl::IsDataLoss(*read));
  EXPECT_NOW(log.status(0).metrics["log/damaged"] == 1);
  EXPECT_NOW(AppendAt0(world, log));
}

// One disk fills up. Its replica reports that, and votes again after a
// truncation. After a restart its reserve is used up, so it waits for space, or
// reports that there is too little to start.
SCENARIO(FullDisk, IsWaitedFor) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogClusterOptions options;
  options.log.reserve_bytes = 20 << 20;
  sim::LogCluster log(world, options);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  sim::FileSystem& files = log.host(2).files();
  files.capacity = (34 << 20) + random->Below(8 << 20);
  const auto full = [&] {
    return log.up(2) && log.status(2).metrics["log/disk_full"] == 1;
  };
  for (int i = 0; i < 1000 && !full(); ++i) {
    EXPECT_NOW(AppendAt0(world, log, 100 << 10));
    EXPECT_NOW(log.up(2));
  }
  EXPECT_SOON(full(), 10s);
  if (random->Below(2) == 0) {
    log.Truncate(0, log.status(0).learned_upto - 2);
    EXPECT_NOW(AppendAt0(world, log));
  } else {
    for (int i = 0; i < 3; ++i) {
      log.Kill(2);
      log.Start(2);
      for (int j = 0; j < 80; ++j) {
        EXPECT_NOW(AppendAt0(world, log, 100 << 10));
      }
      world.RunFor(7s);
      EXPECT_NOW(log.up(2) && full());
      log.ReadBack(2, [](const absl::Status&) {});
    }
    files.capacity = 0;
  }
  EXPECT_SOON(!full() && log.Converged(), 60s);
  log.Retire(1);
  EXPECT_NOW(AppendAt0(world, log));
}

// A leader with a full disk keeps leading with the votes of the others. A
// member that missed an entry which the leader cannot read fetches it from
// another follower.
SCENARIO(FullDisk, OfTheLeaderDoesNotBlockCatchUp) {
  sim::LogCluster log(world, 5);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  for (int i : {0, 4}) log.host(i).files().SetFull(true);
  EXPECT_NOW(AppendAt0(world, log));
  // By now both have noticed, and the followers have long been out of contact.
  world.RunFor(5s);
  EXPECT_NOW(AppendAt0(world, log));
  const uint64_t end = log.status(0).learned_upto;
  log.host(4).files().SetFull(false);
  EXPECT_SOON(log.status(4).learned_upto >= end, 10s);
}

// The leader cannot serve entries that wait for space on its disk. A replica
// that lacks them backs off between fetches, even if the leader answered
// several fetches at once.
SCENARIO(FullDisk, FetchesFromItBackOff) {
  sim::LogCluster log(world, 1);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  log.Add(2);
  EXPECT_SOON(log.Converged(), 30s);
  log.Kill(1);
  log.host(0).files().SetFull(true);
  EXPECT_NOW(AppendAt0(world, log));
  EXPECT_SOON(log.status(0).metrics["log/disk_full"] == 1, 10s);
  log.Start(1);
  world.RunFor(1s);
  log.process(0).Pause();
  world.RunFor(3s);
  log.process(0).Resume();
  const uint64_t events = world.events();
  world.RunFor(1s);
  EXPECT_NOW(world.events() - events < 2000);
  log.host(0).files().SetFull(false);
  EXPECT_SOON(log.Converged(), 30s);
}

// The disk is too full for a replica to start, whether it is new or has used
// its reserve. The replica waits, reports why, and continues when there is
// space.
SCENARIO(FullDisk, IsWaitedForAtAStart) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  EXPECT_NOW(AppendAt0(world, log, 10 << 10));
  log.Kill(2);
  if (random->Below(2) == 0) log.Wipe(2);
  sim::FileSystem& files = log.host(2).files();
  for (const auto& [path, file] : log.Files(2)) {
    if (absl::EndsWith(path, "/reserve")) {
      files.Link(*files.Find("/var/lib/log", true).value(), "reserve", nullptr);
    }
  }
  files.SetFull(true);
  log.Start(2);
  world.RunFor(20s);
  EXPECT_NOW(log.up(2));
  EXPECT_NOW(log.status(2).state == log::LogStatus::State::kOpening);
  EXPECT_NOW(log.status(2).metrics["log/disk_full"] == 1);
  EXPECT_NOW(absl::StrContains(log.status(2).explanation, "disk is full"));
  EXPECT_NOW(AppendAt0(world, log));
  files.SetFull(false);
  EXPECT_SOON(log.status(2).metrics["log/disk_full"] == 0, 10s);
  EXPECT_SOON(log.Converged(), 30s);
}

// A replica with a full disk can campaign any number of times. It defers
// recording its peers' state while its journal is full.
SCENARIO(FullDisk, ToleratesManyElections) {
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  log.host(2).files().SetFull(true);
  for (int i = 0; i < 100; ++i) {
    log.Elect(i % 2 == 0 ? 2 : 0);
    world.RunFor(1s);
    EXPECT_NOW(log.up(2));
  }
  EXPECT_NOW(log.status(2).metrics["log/disk_full"] == 1);
  log.host(2).files().SetFull(false);
  EXPECT_SOON(log.status(2).metrics["log/disk_full"] == 0, 10s);
  EXPECT_SOON(ElectsALeader(world, log, 0, 1s) && log.Converged(), 30s);
}

// Every copy of an entry is damaged. The log halts and reports the position.
SCENARIO(Damage, OfAllCopiesStopsTheLog) {
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  for (int i = 0; i < 5; ++i) EXPECT_NOW(AppendAt0(world, log));
  EXPECT_SOON(log.Converged(), 10s);
  world.RunFor(2s);
  for (int i = 0; i < 3; ++i) {
    log.Kill(i);
    Damage(log, i, Flip, [](const std::string& path, size_t) {
      return !absl::EndsWith(path, "/superblock");
    });
    log.SetDiskState(i, sim::DiskState::kLost);
  }
  EXPECT_NOW(sim::AwaitRecovery(world, log) == sim::Recovery::kMustNot);
}

// Two of three disks lose all their votes, which may have chosen an entry that
// the third replica never received. Waiting cannot help, so the log reports
// what the operator must do.
SCENARIO(Damage, OfAMajorityAsksForTheOperator) {
  sim::LogCluster log(world, 3);
  REQUIRE_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  // A replica that has never voted knows so from its superblock.
  REQUIRE_SOON(log.status(1).voting && log.status(2).voting, 10s);
  LoadFor(world, log, 2s);
  world.RunFor(2s);
  for (int i = 0; i < 3; ++i) log.Kill(i);
  for (int i : {1, 2}) log.LoseContents(i, /*zeros=*/true);
  log.HealAll();
  const auto advises = [&] {
    log.Elect(0);
    return absl::StrContains(log.status(0).explanation, "mesos-log force");
  };
  EXPECT_SOON(advises(), 30s);
  EXPECT_SAFE(!ElectsALeader(world, log, 0, 10s));
  EXPECT_NOW(log.disks().HasAll(0));
  for (int i = 0; i < 3; ++i) log.Retire(i);
  EXPECT_NOW(log.Force(0).ok());
  log.Start(0);
  EXPECT_SOON(log.Members(0).size() == 1, 30s);
  EXPECT_NOW(sim::AwaitRecovery(world, log) == sim::Recovery::kMust);
}

// A failed sync has lost its data, even if the next sync succeeds.
SCENARIO(Damage, ASyncThatFailed) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_NOW(BeginWithoutTheThird(world, log));
  log.host(1).files().failing_syncs = 1;
  log.Append(0);
  world.RunFor(random->Between(1ms, 20ms));
  log.host(1).files().failing_syncs = 0;
  if (log.up(1)) log.LosePower(1);
  log.LosePower(0);
  StartReplicas(log, {1, 2});
  ElectsALeader(world, log, static_cast<int>(1 + random->Below(2)), 5s);
  world.RunFor(2s);
  log.Start(0);
  EXPECT_NOW(ElectsALeader(world, log, 0, 30s));
  EXPECT_SOON(log.Converged(), 20s);
}

// Power is lost during a promise, and one superblock copy is damaged as well.
// The replica still knows its identity and its promise.
SCENARIO(Damage, OfASuperblock) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  for (int turn = 0; turn < 4 && !world.failure(); ++turn) {
    const int i = static_cast<int>(random->Below(3));
    log.process(i).DieAtDiskCall(1 + random->Below(12), true);
    log.Elect((i + 1) % 3);
    world.RunFor(1s);
    if (log.up(i)) log.LosePower(i);
    // Damages one of the copies that the two syncs of an update have written.
    const uint64_t damaged = random->Below(4);
    int whole = 0;
    for (auto& [path, node] : log.Files(i)) {
      if (!absl::EndsWith(path, "/superblock")) continue;
      if (node->content.size() < 4 * kCopySectors * kSector) continue;
      for (size_t copy = 0; copy < 4; ++copy) {
        const std::string first = node->content.substr(0, 8);
        whole +=
            node->content.compare(copy * kCopySectors * kSector, 8, first) == 0;
      }
    }
    if (turn == 3 && whole == 4) {
      Damage(log, i, Flip, [&](const std::string& path, size_t sector) {
        return absl::EndsWith(path, "/superblock") &&
               sector / kCopySectors == damaged;
      });
    }
    log.Start(i);
    EXPECT_SOON(log.status(i).state != State::kOpening && log.status(i).voting,
                10s);
  }
  log.HealAll();
  world.RunFor(3s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 30s));
}

// A replica restored from a backup and a replica that missed an entry form a
// majority that could lose the entry. They do not, because the second knows
// that the first has voted.
SCENARIO(Damage, ARestoredBackupLosesNoChosenEntry) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  sim::NetworkOptions network;
  network.min_stall = 1ms;
  network.max_stall = 2ms;
  log.network().SetOptions(network);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(ElectsALeader(world, log, 0, 10s));
  EXPECT_NOW(AppendAt0(world, log));
  world.RunFor(1s);
  const auto backup = log.Backup(1);
  log.Cut(0, 2);
  log.Cut(1, 2);
  world.RunFor(random->Between(0ms, 20ms));
  EXPECT_NOW(AppendAt0(world, log));
  log.network().ClearAllFaults();
  // With the next entry, replica 2 learns that replica 1 voted for the previous
  // one.
  for (int i = 0; i < 20; ++i) {
    log.Append(0);
    world.RunFor(random->Between(0us, 400us));
  }
  log.Kill(0);
  log.Kill(1);
  log.Restore(1, backup);
  log.network().SetOptions({});
  log.Start(1);
  ElectsALeader(world, log, static_cast<int>(1 + random->Below(2)), 5s);
  world.RunFor(2s);
  log.Start(0);
  EXPECT_NOW(ElectsALeader(world, log, 0, 30s));
}

}  // namespace quorate::scenarios
