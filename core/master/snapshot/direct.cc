#include "core/master/snapshot/direct.h"

#include <memory>
#include <utility>

#include "core/master/snapshot/layout.h"
#include "core/master/snapshot/record_cache.h"
#include "core/master/snapshot/recorder.h"

namespace quorate::master {
namespace {

void AddAgent(const Cluster& cluster, const std::string& id,
              const Recorder& recorder, Snapshot::Contents& contents) {
  Budget budget = Budget::Unlimited();
  if (const Agent* agent = cluster.FindAgent(id)) {
    contents.agents.push_back(recorder.OfAgent(*agent, budget));
    contents.workloads.push_back(std::make_shared<WorkloadRecord>());
  }
  const auto recovered = cluster.recovered_agents().find(id);
  if (recovered != cluster.recovered_agents().end()) {
    contents.recovered_agents.push_back(
        recorder.OfRecoveredAgent(id, recovered->second, budget));
  }
}

// /tasks does not distinguish the lists, so all go into the history.
void AddTasks(const Framework& framework, const std::string& id,
              const Recorder& recorder, Snapshot::Contents& contents) {
  Budget budget = Budget::Unlimited();
  const auto live = framework.tasks.find(id);
  auto history = std::make_shared<HistoryRecord>();
  for (const Task* task :
       {live == framework.tasks.end() ? nullptr : &live->second,
        framework.unreachable_tasks.Find(id),
        framework.completed_tasks.Find(id)}) {
    if (task == nullptr) continue;
    history->completed.push_back(recorder.OfPastTask(*task, 0, budget));
  }
  if (history->completed.empty()) return;
  contents.frameworks.push_back(recorder.OfFramework(framework, budget));
  contents.histories.push_back(std::move(history));
}

// A snapshot of only what the query names.
std::shared_ptr<Snapshot> LookUp(const Cluster& cluster, const Query& query) {
  const Meter meter;
  const Recorder recorder(cluster, query.format(), meter);
  Snapshot::Contents contents;
  if (query.kind == Query::Kind::kAgents) {
    AddAgent(cluster, query.id, recorder, contents);
  } else {
    for (const auto& [id, framework] : cluster.frameworks()) {
      AddTasks(*framework, query.tasks.task_id, recorder, contents);
    }
    for (const auto& framework : cluster.completed_frameworks()) {
      AddTasks(*framework, query.tasks.task_id, recorder, contents);
    }
  }
  return std::make_shared<Snapshot>(std::move(contents), meter);
}

}  // namespace

bool IsLookup(const Query& query) {
  return (query.kind == Query::Kind::kAgents && !query.id.empty()) ||
         (query.kind == Query::Kind::kTasks && !query.tasks.task_id.empty());
}

std::string AnswerDirectly(const Context& context, Query query) {
  Budget budget = Budget::Unlimited();
  std::shared_ptr<Snapshot> snapshot =
      IsLookup(query)
          ? LookUp(context.cluster, query)
          : RecordCache(context, query.format(), Meter()).Refresh(budget);
  return Render(context, std::move(query), std::move(snapshot));
}

}  // namespace quorate::master
