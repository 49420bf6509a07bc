// Any number of disks is lost, damaged or restored. An oracle that sees all
// disks determines whether the log must, may or must not recover.

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "scenarios/scenario.h"
#include "scenarios/support/log_fault_phase.h"
#include "sim/cluster/log/log_recovery.h"

namespace quorate::scenarios {
namespace {

enum class DiskFault {
  kDies,
  kWiped,
  kZeroed,
  kGarbled,
  kDamaged,
  kCount,
};

struct Backup {
  int replica = 0;
  sim::FileSystem::NodePtr disk;
};

// Damages disks while their replicas, or all replicas, are stopped.
class DataLoss {
 public:
  DataLoss(sim::World& world, sim::LogCluster& log)
      : world_(world), log_(log), random_(world.NewRandom("catastrophe")) {
    // Each disk is hit with a probability of 1/6 to 5/6.
    odds_ = 1 + random_->Below(5);
    if (random_->Below(2) == 0) {
      backup_ = {static_cast<int>(random_->Below(log.size())), nullptr};
    }
  }

  // May be called at any time before Inject.
  void TakeBackup() {
    if (backup_) backup_->disk = log_.Backup(backup_->replica);
  }

  void Inject() {
    const bool stop_all = random_->Below(2) == 0 || backup_;
    for (int i = 0; stop_all && i < log_.size(); ++i) log_.Kill(i);
    for (int i = 0; i < log_.size(); ++i) {
      const bool hit = random_->Below(6) < odds_;
      const uint64_t fault =
          random_->Below(static_cast<uint64_t>(DiskFault::kCount));
      if (hit) Hit(i, static_cast<DiskFault>(fault));
    }
    // A backup is restored only while no replica runs that could mistake a vote
    // that the backup has forgotten for a new one.
    if (backup_ && hit_.count(backup_->replica) == 0 &&
        log_.MayForget(backup_->replica)) {
      log_.Restore(backup_->replica, backup_->disk);
    }
    if (stop_all && random_->Below(6) == 0) Clone();
  }

  // Restarts the dead replicas with their unchanged disks.
  void RestartDeadReplicas() {
    for (int i : dead_) log_.Start(i);
  }
  bool any_dead() const { return !dead_.empty(); }

 private:
  void Hit(int i, DiskFault fault) {
    hit_.insert(i);
    world_.Note(log_.host(i).name(), "is hit", static_cast<uint64_t>(fault));
    if (log_.up(i)) log_.Kill(i);
    switch (fault) {
      case DiskFault::kDies:
        log_.Retire(i);
        dead_.push_back(i);
        break;
      case DiskFault::kWiped:
        log_.Wipe(i);
        break;
      case DiskFault::kZeroed:
      case DiskFault::kGarbled:
        log_.LoseContents(i, fault == DiskFault::kZeroed);
        break;
      default:
        log_.DamageSectors(i, 1 + random_->Below(30), *random_);
    }
  }

  void Clone() {
    const int from = static_cast<int>(random_->Below(log_.size()));
    const int to = static_cast<int>(random_->Below(log_.size()));
    if (from == to) return;
    world_.Note(log_.host(to).name(), "is a clone of",
                static_cast<uint64_t>(from));
    log_.Clone(from, to);
  }

  sim::World& world_;
  sim::LogCluster& log_;
  std::unique_ptr<io::Random> random_;
  uint64_t odds_ = 0;
  std::optional<Backup> backup_;
  std::set<int> hit_;
  std::vector<int> dead_;
};

sim::LogClusterOptions DrawOptions(io::Random& random) {
  constexpr int kSizes[] = {1, 3, 3, 3, 5};
  sim::LogClusterOptions options;
  options.replicas = kSizes[random.Below(5)];
  options.builtin_election = random.Below(2) == 0;
  return options;
}

}  // namespace

// One replica is restored from a backup of its current incarnation, and another
// runs twice. Each side suspects the other of being a clone. They must not
// reply to each other forever; all stop voting and report it.
SCENARIO(Damage, ReplicasThatSuspectEachOtherOfBeingClonesDoNotVote) {
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  const auto backup = log.Backup(0);
  log.Kill(0);
  log.Start(0);
  EXPECT_SOON(sim::AskForLeader(log) >= 0, 30s);
  world.RunFor(2s);
  for (int i = 0; i < 3; ++i) log.Kill(i);
  log.Restore(0, backup);
  log.Clone(2, 1);
  log.HealAll();
  world.max_events = world.events() + 100000;
  world.RunFor(10s);
  for (int i = 0; i < 3; ++i) {
    EXPECT_NOW(!log.status(i).voting);
    EXPECT_NOW(absl::StrContains(log.status(i).explanation, "does not vote"));
  }
}

// Any number of disks is wiped, zeroed, damaged, restored or cloned, and any
// number of machines dies. The dead machines return later.
SCENARIO(RandomFaults, WithDataLoss) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, DrawOptions(*random));
  EXPECT_SOON(log.Converged(), 30s);
  // The survivors must not initialize a new log in place of a lost one.
  for (int i = 0; i < log.size(); ++i) log.SetAutoInitialize(i, false);
  LogFaultPlan plan = DrawFaultPlan(*world.NewRandom("faults"));
  plan.truncation = random->Below(3) == 0;
  log.network().SetOptions(DrawNetwork(*random));
  LogFaultPhase faults(world, log, plan);
  const int steps = static_cast<int>(random->Below(20));
  faults.Run(steps);
  DataLoss data_loss(world, log);
  data_loss.TakeBackup();
  faults.Run(20 - steps);
  // Let the members exchange their promises and votes.
  log.network().SetOptions({});
  EXPECT_NOW(sim::AwaitRecovery(world, log) == sim::Recovery::kMust);
  world.RunFor(2s);
  data_loss.Inject();
  sim::AwaitRecovery(world, log);
  if (!data_loss.any_dead()) return;
  data_loss.RestartDeadReplicas();
  sim::AwaitRecovery(world, log);
}

}  // namespace quorate::scenarios
