// Judges each launch and each kill of one Marathon leader by what that leader
// knows when it decides:
//
// * a kill of a healthy instance leaves at least minimumHealthCapacity;
// * a launch stays within maximumOverCapacity;
// * a launch satisfies the app's constraints on the host name;
// * a resident app gets a new volume only if it has fewer than `instances`.
//
// The limits are computed here from the definitions, without the planner's
// code or its indexes.

#ifndef QUORATE_SIM_CHECKERS_MARATHON_DECISIONS_H_
#define QUORATE_SIM_CHECKERS_MARATHON_DECISIONS_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/state/state.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Decisions {
 public:
  // `state` is what the leader has recovered. `started` holds the ids of the
  // tasks that have run on a host, and `requested_kills` of those that a client
  // has asked to kill. The references outlive this.
  Decisions(World& world, const marathon::State& state,
            const std::set<std::string>& started,
            const std::set<std::string>& requested_kills);

  // Call after each event in which the leader ran.
  void Check();

 private:
  void CheckKill(const marathon::Workload& workload,
                 const marathon::Instance& victim);
  void CheckLaunch(const marathon::Workload& workload,
                   const marathon::Instance& launched);
  void CheckReservation(const marathon::Instance& launched);
  void CheckConstraints(const marathon::Workload& workload,
                        const marathon::Instance& launched);

  World& world_;
  const marathon::State& state_;
  const std::set<std::string>& started_;
  const std::set<std::string>& requested_kills_;
  // The task of each instance seen so far, and whether it was decommissioned.
  std::map<std::string, bool> seen_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_MARATHON_DECISIONS_H_
