// What strikes the members of a replicated log in particular, in the swarm of
// the log and in that of whole clusters: disks that forget what they have
// acknowledged, and an operator who is wrong about --quorum.
//
//   MemberFaults members(weather, {.founders = 3, .disks = &disks, ...});
//   members.AddDiskKinds({"wipe", "rollback", "clone", "damage"});
//
// The disks that may forget are always those of the same minority of the
// founders: the others keep what they have promised, so that the log goes on.

#ifndef QUORATE_SIM_SWARM_MEMBER_FAULTS_H_
#define QUORATE_SIM_SWARM_MEMBER_FAULTS_H_

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "sim/cluster/log_disks.h"
#include "sim/disk/file_system.h"
#include "sim/swarm/fault_injector.h"

namespace quorate::sim {

// Until a change of the members that was asked for is decided, or given up.
inline constexpr io::Duration kLongestChange = std::chrono::seconds(120);

class MemberFaults {
 public:
  // The founders are the first of the disks, and of the weather's victims.
  struct Log {
    int founders = 0;
    LogDisks* disks = nullptr;
    // Until it is started again its disk may be changed.
    std::function<void(int i)> stop;
    // Whether its disk may be restored by now. Not set: always.
    std::function<bool(int i)> may_restore;
    // It is started again, with that --quorum.
    std::function<void(int i, int quorum)> declare;
  };
  struct DiskKnobs {
    const char* wipe;
    const char* rollback;
    const char* clone;
    const char* damage;
  };

  // The weather outlives this.
  MemberFaults(FaultInjector& weather, Log log)
      : weather_(weather), log_(std::move(log)) {}

  void AddDiskKinds(const DiskKnobs& knobs);

  int founders() const { return log_.founders; }
  int right_quorum() const { return log_.founders / 2 + 1; }
  // How many disks may forget: the first ones.
  int forgetful() const { return (log_.founders - 1) / 2; }
  bool MayForget(int i) const { return i < forgetful(); }

  void Wipe(int i);
  // Who lived on the disks that were wiped, the latest of each.
  const std::map<int, std::string>& lost() const { return lost_; }

  // An operator's mistake; the next time it is corrected. All that declare
  // another quorum together, be it a single one, would mean it: one is right.
  void MistakeQuorum(int i, int quorum);

  // Begins the plan's absence, and returns how long it is. After ten minutes
  // the log gives absent members up, for spares or for the quorum that all
  // others declare. Disks that forget could be a majority then: with them it is
  // cut to five minutes.
  io::Duration BeginAbsence(const Plan& plan, bool disks_forget);
  // Whether it has struck a replica; and whether others may vote since.
  bool AnyWasAbsent() const;
  bool may_be_replaced() const { return may_be_replaced_; }

 private:
  FaultInjector& weather_;
  const Log log_;
  std::map<int, FileSystem::NodePtr> backups_;
  std::map<int, std::string> lost_;
  std::set<int> mistaken_;  // who declares a wrong quorum
  bool may_be_replaced_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARM_MEMBER_FAULTS_H_
