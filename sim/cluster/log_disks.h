// The disks under a replicated log, and what became of them: emptied, restored
// from a backup, copied. Each of a replica that is down; the checkers are told,
// and the oracle of checkers/recoverability.h knows of it.
//
//   LogDisks disks(world, agreement);
//   disks.Add(host);
//   options.observer = disks.Observe(0);  // at each start
//   disks.Wipe(0);

#ifndef QUORATE_SIM_CLUSTER_LOG_DISKS_H_
#define QUORATE_SIM_CLUSTER_LOG_DISKS_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/checkers/log/durable_answers.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/checkers/log/recoverability.h"
#include "sim/checkers/log/steady_leader.h"
#include "sim/disk/file_system.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

class LogDisks {
 public:
  // Both outlive the disks.
  LogDisks(World& world, LogAgreement& agreement);
  ~LogDisks();

  // That of a replica's machine, which outlives this too; they are numbered
  // from 0 on.
  void Add(Host& host) { disks_.push_back({.host = &host, .copy_of = ""}); }
  size_t size() const { return disks_.size(); }

  // As the checker calls it: one that was wiped is another disk.
  std::string NameOf(int i) const;
  // For one life of its replica, which all checkers of the log watch. It may
  // lose its vote only for what has become of its disk.
  log::LogObserver* Observe(int i);
  SteadyLeader& steady_leader() { return steady_leader_; }
  // Whether its replica was, since the disk was last wiped.
  bool WasQuarantined(int i) const { return disks_[i].was_quarantined; }
  // Who lives on it; empty before it had a replica.
  std::string MemberOn(int i) const { return agreement_.MemberOn(NameOf(i)); }
  // Whether that is a member, as far as anybody has learned.
  bool Votes(int i) const;
  // Whether it has held everything that is chosen by now.
  bool HasAll(int i) const;

  // A wiped one comes back empty; a backup is a copy of how the disk is now,
  // restored over whatever is there; a clone puts one replica's disk into
  // another machine.
  void Wipe(int i);
  FileSystem::NodePtr Backup(int i);
  void Restore(int i, const FileSystem::NodePtr& backup);
  void Clone(int from, int to);
  // `mesos-log force` on the log in that directory: the new generation.
  // DataLoss if it ends before what was chosen does; it must not run then, as
  // the checkers know of one history only.
  absl::StatusOr<uint32_t> Force(int i, const std::string& directory);
  // Of a sector at rest, as FileSystem::Damage; the replica may run.
  void Damage(int i, Fault kind);

  // For the oracle.
  DiskState state(int i) const { return disks_[i].state; }
  void SetState(int i, DiskState state) { disks_[i].state = state; }
  // A replica that runs, and that nothing disturbs.
  KnownReplica Known(int i) const;

  // Counts what operators have done wrong with a replica that takes part in the
  // log: started with another --quorum than its members want, or without being
  // one of them.
  void CountMistakes(int i, int declared_quorum);

 private:
  class Observer;
  struct Disk {
    Host* host;
    int wipes = 0;
    DiskState state = DiskState::kWhole;
    // The disk that this one is a copy of, until it has an id of its own.
    std::string copy_of;
    bool was_quarantined = false;
  };

  void Quarantined(int i, const std::string& reason);

  World& world_;
  LogAgreement& agreement_;
  DurableAnswers answers_;
  SteadyLeader steady_leader_;
  std::vector<std::unique_ptr<Observer>> observers_;
  std::vector<Disk> disks_;
  // Whose disk was copied and when, by the copy.
  // tidy-allow(pointer-order): looked up only, and never walked
  std::map<const void*, LogAgreement::Backup> backups_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_LOG_DISKS_H_
