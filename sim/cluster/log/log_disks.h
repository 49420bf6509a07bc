// The disks of a replicated log and their faults: a disk is wiped, restored
// from a backup, or copied while its replica is down. Each fault is reported to
// the checkers and to the oracle of recoverability.h.
//
//   LogDisks disks(world, agreement);
//   disks.Add(host);
//   options.observer = disks.Observe(0);  // at each start
//   disks.Wipe(0);

#ifndef QUORATE_SIM_CLUSTER_LOG_LOG_DISKS_H_
#define QUORATE_SIM_CLUSTER_LOG_LOG_DISKS_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/checkers/log/durable_answers.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/checkers/log/recoverability.h"
#include "sim/checkers/log/steady_leader.h"
#include "sim/world/file_system.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

class LogDisks {
 public:
  // Both outlive the disks.
  LogDisks(World& world, LogAgreement& agreement);
  ~LogDisks();

  // Adds the disk of `host`, which outlives this object. Disks are numbered
  // from 0.
  void Add(Host& host) { disks_.push_back({.host = &host, .copy_of = ""}); }
  size_t size() const { return disks_.size(); }

  // Returns the disk's name for LogAgreement. A wiped disk gets a new name.
  std::string NameOf(int i) const;
  // Returns an observer that feeds all log checkers for one incarnation of the
  // replica. The replica may lose its vote only because of a fault of its disk.
  log::LogObserver* Observe(int i);
  SteadyLeader& steady_leader() { return steady_leader_; }
  // Whether the replica was quarantined since the disk was last wiped.
  bool WasQuarantined(int i) const { return disks_[i].was_quarantined; }
  // Returns the member on the disk, or "" before it had a replica.
  std::string MemberOn(int i) const { return agreement_.MemberOn(NameOf(i)); }
  // Whether that member is in the newest membership that any replica has
  // learned.
  bool Votes(int i) const;
  // Whether the disk has held every entry that is chosen so far.
  bool HasAll(int i) const;

  // Wipe empties a disk. Backup copies its current state, and Restore replaces
  // the contents with such a copy. Clone copies one replica's disk to another
  // host.
  void Wipe(int i);
  FileSystem::NodePtr Backup(int i);
  void Restore(int i, const FileSystem::NodePtr& backup);
  void Clone(int from, int to);
  // Runs `mesos-log force` on the log in `directory` and returns the new
  // generation. Returns DataLoss if that log lacks chosen entries. The replica
  // must not run then, because the checkers know only one history.
  absl::StatusOr<uint32_t> Force(int i, const std::string& directory);
  // Damages a sector at rest; see FileSystem::Damage. The replica may be
  // running.
  void Damage(int i, Fault kind);

  // The disk's condition, as the oracle sees it.
  DiskState state(int i) const { return disks_[i].state; }
  void SetState(int i, DiskState state) { disks_[i].state = state; }
  // Describes replica `i` to the oracle as running and undisturbed.
  KnownReplica Known(int i) const;

  // Counts operator mistakes for a replica that takes part in the log: its
  // --quorum differs from that of the members, or it is not a member.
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
  // The source and time of each backup, by the copy's address.
  // tidy-allow(pointer-order): looked up only, and never walked
  std::map<const void*, LogAgreement::Backup> backups_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_LOG_LOG_DISKS_H_
