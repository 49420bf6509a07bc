// Kills the agent's tasks for DRAIN_AGENT. A drain is checkpointed, continues
// after a restart even without a master, and ends when all tasks are terminal.

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_DRAIN_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_DRAIN_H_

#include <optional>

#include "core/agent/checkpoint/store.h"
#include "core/agent/executors/executors.h"
#include "core/agent/state/model.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/clock.h"

namespace quorate::agent {

class Drain {
 public:
  // All arguments outlive the object.
  Drain(io::Clock& clock, Store& store, Executors& executors)
      : clock_(clock), store_(store), executors_(executors) {}

  // Takes over the drain of a previous process; Resume continues it.
  void Restore(DrainRecord record) { record_ = std::move(record); }
  void Resume();

  // A repetition keeps the start time.
  void Start(const mesos::v1::DrainConfig& config);

  // Ends the drain now if no task is left.
  void FinishIfDone();

  // Absent unless the agent drains.
  const std::optional<DrainRecord>& record() const { return record_; }

  // Limits the grace period of a kill to that of the drain.
  void LimitGrace(wire::KillTask* kill) const;
  // Marks the status of a task that the drain has killed.
  void Amend(const Framework& framework, mesos::v1::TaskStatus* status) const;

 private:
  // Whether it is the turn of the tasks with wire::kDrainLastLabel.
  bool MayKillLastTasks() const;
  void KillTasks();
  void Poll();
  // Shuts down the executors without live tasks. With `overdue`, also the
  // custom executors that still have some.
  void ShutDownExecutors(bool overdue);
  bool IsOverdue() const;

  io::Clock& clock_;
  Store& store_;
  Executors& executors_;
  std::optional<DrainRecord> record_;
  bool spares_last_tasks_ = false;
  io::Timer poll_;
  io::Timer kill_again_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_DRAIN_H_
