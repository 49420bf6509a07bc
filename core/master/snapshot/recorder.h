// Turns live agents, tasks and frameworks into immutable records.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_RECORDER_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_RECORDER_H_

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/master/snapshot/budget.h"
#include "core/master/snapshot/encoders.h"
#include "core/master/snapshot/records.h"
#include "core/master/state/cluster.h"

namespace quorate::master {

// Each method spends the work that it did from `budget`, and charges the
// record's memory to the meter.
class Recorder {
 public:
  Recorder(const Cluster& cluster, Format format, Meter meter)
      : cluster_(cluster), format_(format), meter_(std::move(meter)) {}

  std::shared_ptr<const AgentRecord> OfAgent(const Agent& agent,
                                             Budget& budget) const;
  std::shared_ptr<const AgentRecord> OfRecoveredAgent(
      const std::string& id, const RecoveredAgent& agent, Budget& budget) const;
  std::shared_ptr<const WorkloadRecord> OfWorkload(const Agent& agent,
                                                   Budget& budget) const;
  std::shared_ptr<const FrameworkRecord> OfFramework(const Framework& framework,
                                                     Budget& budget) const;
  // Reuses the tasks of `previous`, which may be null. If the budget runs out,
  // some tasks are missing and `complete` is set to false; pass the result to
  // the next call.
  std::shared_ptr<const HistoryRecord> OfHistory(const Framework& framework,
                                                 const HistoryRecord* previous,
                                                 Budget& budget,
                                                 bool* complete) const;
  // `field` is the number of the task's list in Response.GetTasks.
  std::shared_ptr<const PastTaskRecord> OfPastTask(const Task& task, int field,
                                                   Budget& budget) const;

 private:
  void AddTasks(const Agent& agent, const std::set<std::string>& ids,
                Workload& workload) const;
  void AddTask(const Task& task, const classic::TaskIds& ids, int field,
               Elements& list) const;
  void AddExecutor(const Agent& agent, const std::string& framework_id,
                   const Executor& executor, Elements& list) const;
  void AddOffer(const Agent& agent, const Offer& offer,
                AgentRecord& record) const;
  // False if the budget ran out.
  bool AddPastTasks(const TasksByAge& tasks, int field,
                    const HistoryRecord::Tasks& known, Budget& budget,
                    HistoryRecord::Tasks& out) const;

  const Cluster& cluster_;
  const Format format_;
  const Meter meter_;
  mutable classic::TaskEncoder task_encoder_;
  mutable mesos::v1::Task unpacked_;  // Reused, to save allocations.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_RECORDER_H_
