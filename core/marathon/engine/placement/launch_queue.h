// Keeps the queue entries of the workloads, and hands those to the Launcher
// that are neither delayed nor suspended.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_LAUNCH_QUEUE_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_LAUNCH_QUEUE_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

class Launcher;

// Starts the wait for offers anew, because the configuration has changed. The
// caller touches the workload.
void ResetPlacement(Workload& workload);
// Makes one of the next launches prefer this agent.
void AddDestination(Context& context, Workload& workload,
                    const std::string& agent_id);

class LaunchQueue {
 public:
  LaunchQueue(Context& context, Launcher& launcher)
      : context_(context), launcher_(launcher) {}

  // Queues `count` instances of `spec` in place of the workload's earlier
  // entry.
  void Set(Workload& workload, const RunSpecPtr& spec, int count);
  // Queues none, and touches the workload after `delay`.
  void Postpone(Workload& workload, io::Duration delay);
  // Queues none until somebody touches the workload.
  void Hold(Workload& workload);
  // True if the workload is postponed or held, or waits for the end of its
  // back-off.
  bool IsDelayed(const std::string& id) const {
    return delays_.contains(id) || IsHeld(id);
  }
  bool IsHeld(const std::string& id) const { return held_.contains(id); }
  // Does nothing while a launch or a move is pending.
  void ForgetUnusedDestinations(Workload& workload);

  void CheckInvariants(Invariants& check) const;

 private:
  void TouchAfter(const Workload& workload, io::Duration delay);

  Context& context_;
  Launcher& launcher_;
  std::map<std::string, io::Timer> delays_;  // By workload.
  std::set<std::string> held_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_LAUNCH_QUEUE_H_
