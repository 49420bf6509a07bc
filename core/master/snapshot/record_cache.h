// Consistent snapshots of a cluster that keeps changing, taken in slices.
//
// The method is that of the live migration of virtual machines. The cache
// encodes every agent and framework, a slice at a time, and notes which ones
// change meanwhile. It encodes those again until none is stale. At that instant
// the records are the state of the cluster, and a snapshot is a copy of the
// pointers to them. The next snapshot encodes only what has changed since.
//
//   cluster.AddObserver(&cache);
//   // In each turn of the event loop, until it is not null:
//   Budget budget(512 << 10);
//   std::shared_ptr<Snapshot> snapshot = cache.Refresh(budget);

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_RECORD_CACHE_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_RECORD_CACHE_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/master/snapshot/budget.h"
#include "core/master/snapshot/recorder.h"
#include "core/master/snapshot/records.h"
#include "core/master/state/context.h"
#include "core/master/state/observer.h"

namespace quorate::master {

class RecordCache final : public ClusterObserver {
 public:
  RecordCache(const Context& context, Format format, const Meter& meter);

  // The state of the cluster now, or null if the budget ran out first. The same
  // object is returned as long as nothing changes. If the cluster changes
  // faster than the budget lets the cache follow, later calls exceed it.
  std::shared_ptr<Snapshot> Refresh(Budget& budget);
  // The latest snapshot if nothing has changed since; otherwise null.
  std::shared_ptr<Snapshot> Current() const;

  // The memory of the records that the cache holds.
  size_t bytes() const;
  // Frees records, and returns true when none is left. The cache cannot be
  // refreshed afterwards.
  bool Clear(Budget& budget);

  void OnAgentAdded(const Agent& agent) override;
  void OnAgentChanged(const Agent& agent) override;
  void OnWorkloadChanged(const Agent& agent) override;
  void OnAgentRemoved(const Agent& agent) override;
  void OnRecoveredAgentChanged(const std::string& id) override;
  void OnFrameworkAdded(const Framework& framework) override;
  void OnFrameworkChanged(const Framework& framework) override;
  void OnTaskHistoryChanged(const Framework& framework) override;
  void OnFrameworkRemoved(const Framework& framework) override;
  void OnTaskAdded(const Task& task) override;
  void OnTaskUpdated(const Task& task) override;

 private:
  // The records of the entries of one map of the cluster, by id.
  template <typename Record>
  class Table {
   public:
    void MarkStale(const std::string& id);
    // Returns true when no record is stale or missing.
    template <typename Source, typename Make>
    bool Refresh(const Source& source, const Make& make, Budget& budget);
    void AppendTo(Snapshot::Records<Record>& out) const;
    bool Clear(Budget& budget);

    // How many of `entries` the first pass has yet to visit, roughly.
    size_t Unvisited(size_t entries) const {
      return cursor_ && entries > records_.size() ? entries - records_.size()
                                                  : 0;
    }
    size_t stale() const { return stale_.size(); }
    size_t bytes() const { return bytes_; }

   private:
    std::map<std::string, std::shared_ptr<const Record>> records_;
    std::set<std::string> stale_;
    // The first pass has yet to visit the ids from this one on.
    std::optional<std::string> cursor_{std::in_place};
    size_t bytes_ = 0;
  };

  // A completed framework never changes.
  struct Completed {
    std::shared_ptr<const FrameworkRecord> record;
    std::shared_ptr<const HistoryRecord> history;
    bool complete = false;
  };

  bool RefreshTables(Budget& budget);
  bool RefreshCompleted(Budget& budget);
  bool HasAllCompleted() const;
  size_t stale() const;
  // The number of records that are stale or missing.
  size_t Backlog() const;
  void TrackProgress();
  std::shared_ptr<Snapshot> Freeze(Budget& budget) const;

  const Context& context_;
  const Meter meter_;
  const Recorder recorder_;
  Table<AgentRecord> agents_;
  Table<WorkloadRecord> workloads_;
  Table<AgentRecord> recovered_;
  Table<FrameworkRecord> frameworks_;
  Table<HistoryRecord> histories_;
  std::vector<Completed> completed_;
  std::shared_ptr<Snapshot> latest_;  // Null during a refresh.

  // These describe the refresh that is under way.
  size_t budget_factor_ = 1;
  size_t slices_ = 0;
  size_t backlog_at_check_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_RECORD_CACHE_H_
