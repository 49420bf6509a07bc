// Faults that are specific to the members of a replicated log, for the log
// swarm and the cluster swarm: disks that lose acknowledged data, and an
// operator that sets a wrong --quorum.
//
//   MemberFaults members(injector, {.founders = 3, .disks = &disks, ...});
//   members.AddDiskKinds({"wipe", "rollback", "clone", "damage"});
//
// Only the disks of a fixed minority of the founding members lose data. The
// others keep their promises, so the log can continue.

#ifndef QUORATE_SIM_SWARMS_MEMBER_FAULTS_H_
#define QUORATE_SIM_SWARMS_MEMBER_FAULTS_H_

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "sim/cluster/log/log_disks.h"
#include "sim/swarms/fault_injector.h"
#include "sim/world/file_system.h"

namespace quorate::sim {

// The longest time until a requested membership change is decided or abandoned.
inline constexpr io::Duration kLongestChange = std::chrono::seconds(120);

class MemberFaults {
 public:
  // The founders are the first disks and the injector's first victims.
  struct Log {
    int founders = 0;
    LogDisks* disks = nullptr;
    // Stops replica `i`. Its disk may be changed until it restarts.
    std::function<void(int i)> stop;
    // Whether the replica's disk may be restored now. If unset, it always may.
    std::function<bool(int i)> may_restore;
    // Restarts the replica with this --quorum.
    std::function<void(int i, int quorum)> declare;
  };
  struct DiskKnobs {
    const char* wipe;
    const char* rollback;
    const char* clone;
    const char* damage;
  };

  // `injector` outlives this object.
  MemberFaults(FaultInjector& injector, Log log)
      : injector_(injector), log_(std::move(log)) {}

  void AddDiskKinds(const DiskKnobs& knobs);

  int founders() const { return log_.founders; }
  int right_quorum() const { return log_.founders / 2 + 1; }
  // The number of disks that may lose data. They are the first ones.
  int forgetful() const { return (log_.founders - 1) / 2; }
  bool MayForget(int i) const { return i < forgetful(); }

  void Wipe(int i);
  // For each wiped disk, the member that it last held.
  const std::map<int, std::string>& lost() const { return lost_; }

  // Gives replica `i` a wrong --quorum, or corrects it if it has one. One
  // founder always keeps the right value, because a quorum that all declare
  // counts as intended, even if there is only one founder.
  void MistakeQuorum(int i, int quorum);

  // Begins the plan's absence and returns its length. After ten minutes the log
  // replaces absent members with spares, or adopts the quorum that all others
  // declare. Disks that lose data could then form a majority, so with
  // `disks_forget` the absence is limited to five minutes.
  io::Duration BeginAbsence(const Plan& plan, bool disks_forget);
  // Whether the absence included a replica, and whether it may have changed the
  // membership.
  bool AnyWasAbsent() const;
  bool may_be_replaced() const { return may_be_replaced_; }
  // Whether the leader has dropped a founder whose disk keeps its data. A
  // majority of the founders then need not be one of the members.
  bool DroppedFounder(bool disks_forget) const;

 private:
  FaultInjector& injector_;
  const Log log_;
  std::map<int, FileSystem::NodePtr> backups_;
  std::map<int, std::string> lost_;
  std::set<int> mistaken_;  // Replicas that declare a wrong quorum.
  bool may_be_replaced_ = false;
  bool has_disk_faults_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_MEMBER_FAULTS_H_
