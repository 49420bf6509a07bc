// Answers inverse offers, and moves instances off the agents whose maintenance
// window is near, or on request. The planner replaces them as it would in an
// upgrade.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_MAINTENANCE_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_MAINTENANCE_H_

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/protocol/api/scheduler.pb.h"
#include "io/clock.h"

namespace quorate::marathon {

class Maintenance {
 public:
  // The master repeats an inverse offer this long after its answer.
  static constexpr io::Duration kRepeat = std::chrono::seconds(10);
  // The master does not announce that a window was cancelled; its inverse
  // offers just stop. An evacuation ends this long after the last one.
  static constexpr io::Duration kExpiry = 3 * kRepeat;

  Maintenance(Context& context, CallQueue& calls, Tracker& tracker)
      : context_(context), calls_(calls), tracker_(tracker) {}

  // Declines for an agent with a resident instance, which cannot move.
  void OnInverseOffers(
      const mesos::v1::scheduler::Event::InverseOffers& offers);

  // Moves the agent's instances until `time` after the last call.
  void Evacuate(const std::string& agent_id, io::Duration time);

  // Requests the move of `instance`, or withdraws the request. A resident
  // instance stays, and is only marked as one that a drain is about to stop.
  void SetMoveRequested(Instance& instance, bool requested);

  std::vector<Instance*> InstancesOn(const std::string& agent_id) const;
  // Withdraws and stops those of an agent's instances whose turn it is:
  // dependants before their dependencies, and the apps that run on every agent
  // last. Call it until none is left.
  void StopNext(std::vector<Instance*> all);

 private:
  // Marks the instances that have to move, and no others.
  void Apply();
  void Apply(Instance& instance);
  void ApplySoon();
  void Prolong(const std::string& agent_id, io::Duration time);
  std::set<std::string> AgentsWithResidents() const;

  Context& context_;
  CallQueue& calls_;
  Tracker& tracker_;
  std::map<std::string, io::Timer> evacuated_;  // The expiry, by agent id.
  bool apply_pending_ = false;
  io::Timer apply_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_MAINTENANCE_H_
