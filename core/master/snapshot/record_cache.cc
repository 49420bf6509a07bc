#include "core/master/snapshot/record_cache.h"

#include <algorithm>
#include <utility>

namespace quorate::master {
namespace {

// A refresh that has not reduced its backlog in this many slices doubles its
// budget. One burst of changes, such as an allocation cycle, doubles it once.
constexpr size_t kSlicesPerCheck = 8;
// Freeing a byte and copying a pointer, relative to encoding a byte.
constexpr size_t kFreedBytesPerUnit = 8;
constexpr size_t kPointerCost = 4;

template <typename Record>
size_t BytesOf(const std::shared_ptr<const Record>& record) {
  return record == nullptr ? 0 : record->charge.bytes();
}

size_t BytesOf(const std::shared_ptr<const HistoryRecord>& record) {
  return record == nullptr ? 0 : record->charge.bytes() + record->task_bytes;
}

}  // namespace

template <typename Record>
void RecordCache::Table<Record>::MarkStale(const std::string& id) {
  if (!cursor_ || id < *cursor_) stale_.insert(id);
}

// make(id, entry, record) replaces `record`, and returns false if it is still
// incomplete.
template <typename Record>
template <typename Source, typename Make>
bool RecordCache::Table<Record>::Refresh(const Source& source, const Make& make,
                                         Budget& budget) {
  const auto update = [&](const auto& entry) {
    auto& record = records_.try_emplace(records_.end(), entry.first)->second;
    bytes_ -= BytesOf(record);
    const bool complete = make(entry.first, entry.second, record);
    bytes_ += BytesOf(record);
    return complete;
  };
  if (cursor_) {
    for (auto it = source.lower_bound(*cursor_); it != source.end(); ++it) {
      if (budget.exhausted()) {
        cursor_ = it->first;
        return false;
      }
      if (!update(*it)) stale_.insert(it->first);
    }
    cursor_.reset();
  }
  while (!stale_.empty()) {
    if (budget.exhausted()) return false;
    const std::string& id = *stale_.begin();
    if (const auto entry = source.find(id); entry != source.end()) {
      if (!update(*entry)) return false;
    } else if (const auto node = records_.extract(id)) {
      bytes_ -= BytesOf(node.mapped());
      budget.Spend(BytesOf(node.mapped()) / kFreedBytesPerUnit);
    }
    stale_.erase(stale_.begin());
  }
  return true;
}

template <typename Record>
void RecordCache::Table<Record>::AppendTo(
    Snapshot::Records<Record>& out) const {
  out.reserve(records_.size());
  for (const auto& [id, record] : records_) out.push_back(record);
}

template <typename Record>
bool RecordCache::Table<Record>::Clear(Budget& budget) {
  while (!records_.empty() && !budget.exhausted()) {
    const size_t bytes = BytesOf(records_.begin()->second);
    bytes_ -= bytes;
    budget.Spend(bytes / kFreedBytesPerUnit);
    records_.erase(records_.begin());
  }
  return records_.empty();
}

RecordCache::RecordCache(const Context& context, Format format,
                         const Meter& meter)
    : context_(context),
      meter_(meter),
      recorder_(context.cluster, format, meter) {}

std::shared_ptr<Snapshot> RecordCache::Refresh(Budget& budget) {
  if (auto current = Current()) return current;
  latest_.reset();
  const size_t allowed = budget.left() * budget_factor_;
  Budget slice(allowed);
  const bool complete = RefreshCompleted(slice) && RefreshTables(slice);
  budget.Spend(allowed - slice.left());
  if (!complete) {
    TrackProgress();
    return nullptr;
  }
  budget_factor_ = 1;
  slices_ = 0;
  latest_ = Freeze(budget);
  return latest_;
}

std::shared_ptr<Snapshot> RecordCache::Current() const {
  if (latest_ == nullptr || stale() > 0 || !HasAllCompleted() ||
      latest_->contents().unreachable_agents !=
          context_.registry->state().unreachable().size()) {
    return nullptr;
  }
  return latest_;
}

// The tables that change most often come last, so that their records spend the
// least time waiting for the others.
bool RecordCache::RefreshTables(Budget& budget) {
  const Cluster& cluster = context_.cluster;
  const auto recovered = [&](const auto& id, const auto& agent, auto& record) {
    record = recorder_.OfRecoveredAgent(id, agent, budget);
    return true;
  };
  const auto framework = [&](const auto&, const auto& live, auto& record) {
    record = recorder_.OfFramework(*live, budget);
    return true;
  };
  const auto history = [&](const auto&, const auto& live, auto& record) {
    bool complete = false;
    record = recorder_.OfHistory(*live, record.get(), budget, &complete);
    return complete;
  };
  const auto workload = [&](const auto&, const auto& agent, auto& record) {
    record = recorder_.OfWorkload(*agent, budget);
    return true;
  };
  const auto agent = [&](const auto&, const auto& live, auto& record) {
    record = recorder_.OfAgent(*live, budget);
    return true;
  };
  return recovered_.Refresh(cluster.recovered_agents(), recovered, budget) &&
         frameworks_.Refresh(cluster.frameworks(), framework, budget) &&
         histories_.Refresh(cluster.frameworks(), history, budget) &&
         workloads_.Refresh(cluster.agents(), workload, budget) &&
         agents_.Refresh(cluster.agents(), agent, budget);
}

// Frameworks join the completed ones at the end and leave at the front.
bool RecordCache::RefreshCompleted(Budget& budget) {
  const auto& frameworks = context_.cluster.completed_frameworks();
  for (size_t i = 0; i < frameworks.size(); ++i) {
    const Framework& framework = *frameworks[i];
    const auto here = completed_.begin() + static_cast<ptrdiff_t>(i);
    completed_.erase(here,
                     std::find_if(here, completed_.end(), [&](const auto& old) {
                       return old.record->id == framework.id;
                     }));
    if (i < completed_.size() && completed_[i].complete) continue;
    if (budget.exhausted()) return false;
    if (i == completed_.size()) {
      completed_.push_back({recorder_.OfFramework(framework, budget)});
    }
    Completed& entry = completed_[i];
    entry.history = recorder_.OfHistory(framework, entry.history.get(), budget,
                                        &entry.complete);
    if (!entry.complete) return false;
  }
  completed_.resize(frameworks.size());
  return true;
}

bool RecordCache::HasAllCompleted() const {
  return std::ranges::equal(completed_, context_.cluster.completed_frameworks(),
                            [](const Completed& entry, const auto& framework) {
                              return entry.record->id == framework->id;
                            });
}

size_t RecordCache::stale() const {
  return agents_.stale() + workloads_.stale() + recovered_.stale() +
         frameworks_.stale() + histories_.stale();
}

size_t RecordCache::Backlog() const {
  const Cluster& cluster = context_.cluster;
  const size_t completed = cluster.completed_frameworks().size();
  return stale() + agents_.Unvisited(cluster.agents().size()) +
         workloads_.Unvisited(cluster.agents().size()) +
         recovered_.Unvisited(cluster.recovered_agents().size()) +
         frameworks_.Unvisited(cluster.frameworks().size()) +
         histories_.Unvisited(cluster.frameworks().size()) + completed -
         std::min(completed, completed_.size());
}

void RecordCache::TrackProgress() {
  if (slices_++ % kSlicesPerCheck != 0) return;
  const size_t backlog = Backlog();
  if (slices_ > 1 && backlog >= backlog_at_check_) budget_factor_ *= 2;
  backlog_at_check_ = backlog;
}

std::shared_ptr<Snapshot> RecordCache::Freeze(Budget& budget) const {
  Snapshot::Contents contents;
  agents_.AppendTo(contents.agents);
  workloads_.AppendTo(contents.workloads);
  recovered_.AppendTo(contents.recovered_agents);
  frameworks_.AppendTo(contents.frameworks);
  histories_.AppendTo(contents.histories);
  contents.live_frameworks = contents.frameworks.size();
  for (const Completed& entry : completed_) {
    contents.frameworks.push_back(entry.record);
    contents.histories.push_back(entry.history);
  }
  contents.unreachable_agents = context_.registry->state().unreachable().size();
  budget.Spend(kPointerCost *
               (2 * contents.agents.size() + 2 * contents.frameworks.size() +
                contents.recovered_agents.size()));
  return std::make_shared<Snapshot>(std::move(contents), meter_);
}

size_t RecordCache::bytes() const {
  size_t bytes = agents_.bytes() + workloads_.bytes() + recovered_.bytes() +
                 frameworks_.bytes() + histories_.bytes();
  for (const Completed& entry : completed_) {
    bytes += BytesOf(entry.record) + BytesOf(entry.history);
  }
  return bytes;
}

bool RecordCache::Clear(Budget& budget) {
  latest_.reset();
  while (!completed_.empty() && !budget.exhausted()) {
    budget.Spend(BytesOf(completed_.back().history) / kFreedBytesPerUnit);
    completed_.pop_back();
  }
  return completed_.empty() && agents_.Clear(budget) &&
         workloads_.Clear(budget) && recovered_.Clear(budget) &&
         frameworks_.Clear(budget) && histories_.Clear(budget);
}

void RecordCache::OnAgentAdded(const Agent& agent) {
  agents_.MarkStale(agent.id);
  workloads_.MarkStale(agent.id);
}

void RecordCache::OnAgentChanged(const Agent& agent) {
  agents_.MarkStale(agent.id);
}

void RecordCache::OnWorkloadChanged(const Agent& agent) {
  workloads_.MarkStale(agent.id);
}

void RecordCache::OnAgentRemoved(const Agent& agent) { OnAgentAdded(agent); }

void RecordCache::OnRecoveredAgentChanged(const std::string& id) {
  recovered_.MarkStale(id);
}

void RecordCache::OnFrameworkAdded(const Framework& framework) {
  frameworks_.MarkStale(framework.id);
  histories_.MarkStale(framework.id);
}

void RecordCache::OnFrameworkChanged(const Framework& framework) {
  frameworks_.MarkStale(framework.id);
}

void RecordCache::OnTaskHistoryChanged(const Framework& framework) {
  histories_.MarkStale(framework.id);
}

void RecordCache::OnFrameworkRemoved(const Framework& framework) {
  OnFrameworkAdded(framework);
}

void RecordCache::OnTaskAdded(const Task& task) { OnTaskUpdated(task); }

void RecordCache::OnTaskUpdated(const Task& task) {
  workloads_.MarkStale(task.agent_id());
}

}  // namespace quorate::master
