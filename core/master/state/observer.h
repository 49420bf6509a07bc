// Change notifications from the leader's in-memory state, for state snapshots,
// the operator event stream and metrics.
//
// An observer must not change the cluster from inside a notification.

#ifndef QUORATE_CORE_MASTER_STATE_OBSERVER_H_
#define QUORATE_CORE_MASTER_STATE_OBSERVER_H_

#include <string>

namespace mesos::v1 {
class TaskStatus;
}

namespace quorate::master {

struct Agent;
struct Framework;
struct Task;

class ClusterObserver {
 public:
  virtual ~ClusterObserver() = default;

  // For agents and frameworks, observers read the new values in a later turn of
  // the event loop. One notification anywhere in the turn covers all changes.
  virtual void OnAgentAdded(const Agent&) {}
  // Any field that operators see: resources, offers, connection, drain state.
  virtual void OnAgentChanged(const Agent&) {}
  // A task has left the agent, or an executor was added or removed.
  virtual void OnWorkloadChanged(const Agent&) {}
  // Called before the agent is destroyed.
  virtual void OnAgentRemoved(const Agent&) {}
  // An entry of Cluster::recovered_agents was added or removed.
  virtual void OnRecoveredAgentChanged(const std::string& /*id*/) {}

  virtual void OnFrameworkAdded(const Framework&) {}
  // The framework's info, connection, times or offer constraints have changed.
  virtual void OnFrameworkChanged(const Framework&) {}
  // The framework's completed or unreachable tasks have changed.
  virtual void OnTaskHistoryChanged(const Framework&) {}
  // Called before the framework moves to the completed frameworks.
  virtual void OnFrameworkRemoved(const Framework&) {}

  // These two are called after the change, once the task is complete.
  virtual void OnTaskAdded(const Task&) {}
  // The task's state or statuses have changed.
  virtual void OnTaskUpdated(const Task&) {}
  // A task has reached a terminal state, or its launch has failed validation.
  // Called once for each increment of a counter master/tasks_<state>.
  virtual void OnTaskEnded(const Framework&, const mesos::v1::TaskStatus&) {}
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_OBSERVER_H_
