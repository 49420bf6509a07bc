// The layouts of /state, /state-summary, /slaves, /frameworks and /tasks.

#include <glog/logging.h>

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "core/base/json/writer.h"
#include "core/master/snapshot/encoders.h"
#include "core/master/snapshot/layout.h"

namespace quorate::master {
namespace {

constexpr size_t kCountCost = 8;
constexpr size_t kHeapCost = 32;

class ClassicLayout final : public Layout {
 public:
  ClassicLayout(const Context& context, Query wanted,
                std::shared_ptr<Snapshot> snapshot, const Meter& meter)
      : Layout(std::move(wanted), std::move(snapshot), meter),
        context_(context) {
    heap_charge_.Add(meter, 0);
    Text("{");
    switch (query().kind) {
      case Query::Kind::kState:
        State();
        break;
      case Query::Kind::kSummary:
        Summary();
        break;
      case Query::Kind::kAgents:
        Agents();
        break;
      case Query::Kind::kFrameworks:
        Frameworks();
        Text(R"(,"unregistered_frameworks":[])");
        break;
      case Query::Kind::kTasks:
        Tasks();
        break;
      case Query::Kind::kExecutors:
      case Query::Kind::kSubscribed:
        LOG(FATAL) << "this query has no classic form";
    }
    Text("}");
  }

 private:
  // A task of /tasks. Ties keep the order in which tasks were found.
  struct Dated {
    double key;
    size_t sequence;
    absl::string_view text;

    // The top of the heap comes first in the answer.
    bool operator<(const Dated& other) const {
      return key != other.key ? key < other.key : sequence > other.sequence;
    }
  };

  void Text(const char* text) {
    Then([this, text] { document().Copy(text); });
  }

  void State() {
    Then([this] {
      document().Copy(classic::StateHeader(context_, snapshot(), query().leader,
                                           query().filter));
    });
    Agents();
    Frameworks();
    Text(R"(,"orphan_tasks":[],"unregistered_frameworks":[])");
  }

  void Agents() {
    AgentList(R"(,"slaves":[)", contents().agents);
    AgentList(R"(,"recovered_slaves":[)", contents().recovered_agents);
  }

  void AgentList(const char* opening,
                 const Snapshot::Records<AgentRecord>& agents) {
    Text(opening);
    ForEach(0, agents.size(), [this, &agents](size_t i) {
      OpenAgent(*agents[i]);
      document().Refer("}");
    });
    Text("]");
  }

  void OpenAgent(const AgentRecord& agent) {
    if (agent.reservations == nullptr || query().filter.all()) {
      return document().Refer(agent.text);
    }
    document().Copy(classic::FilteredAgent(agent, query().filter));
  }

  void Frameworks() {
    const auto add = [this](const FrameworkView& framework) {
      if (query().id.empty() || query().id == framework.record->id) {
        AddFramework(framework);
      }
    };
    Text(R"(,"frameworks":[)");
    ForEachFramework(Which::kLive, add);
    Text(R"(],"completed_frameworks":[)");
    ForEachFramework(Which::kCompleted, add);
    Text("]");
  }

  void AddFramework(const FrameworkView& framework) {
    Document& out = document();
    out.Copy(",{");
    out.Copy(classic::FrameworkSummary(framework));
    out.Copy(classic::FrameworkDetails(framework));
    out.Copy(R"(,"tasks":[)");
    AddTasks(framework);
    out.Copy(R"(],"unreachable_tasks":[)");
    AddPastTasks(framework, framework.history->unreachable);
    out.Copy(R"(],"completed_tasks":[)");
    AddPastTasks(framework, framework.history->completed);
    out.Copy(R"(],"offers":[)");
    AddOffers(framework);
    out.Copy(R"(],"executors":[)");
    AddExecutors(framework);
    out.Copy("]");
    out.Copy(classic::FrameworkTrailer(framework));
    out.Copy("}");
  }

  void Summary() {
    Then([this] { document().Copy(classic::SummaryHeader(context_)); });
    Text(R"(,"slaves":[)");
    ForEach(0, contents().agents.size(), [this](size_t i) {
      AddAgentSummary(*contents().agents[i], *contents().workloads[i]);
    });
    Text(R"(],"frameworks":[)");
    ForEachFramework(Which::kLive, [this](const FrameworkView& framework) {
      AddFrameworkSummary(framework);
    });
    Text("]");
  }

  // Returns whether any task was counted.
  bool Count(const FrameworkView& framework, const Elements& tasks,
             classic::StateCounts& counts) {
    bool any = false;
    for (const Elements::Element& task : tasks.elements) {
      if (!ShowsTask(framework, task)) continue;
      ++counts[task.state];
      any = true;
    }
    Spend(kCountCost * tasks.elements.size());
    return any;
  }

  void AddAgentSummary(const AgentRecord& agent,
                       const WorkloadRecord& workloads) {
    classic::StateCounts counts{};
    std::string ids;
    json::JsonWriter writer(&ids);
    writer.StartArray();
    for (const Workload& workload : workloads.frameworks) {
      const FrameworkView* framework = snapshot().Find(workload.framework_id);
      if (framework != nullptr && Shows(*framework) &&
          Count(*framework, workload.tasks, counts)) {
        writer.String(workload.framework_id);
      }
    }
    writer.EndArray();
    OpenAgent(agent);
    EndSummary(counts, R"(,"framework_ids":)", ids);
  }

  void AddFrameworkSummary(const FrameworkView& framework) {
    classic::StateCounts counts{};
    std::string ids;
    json::JsonWriter writer(&ids);
    writer.StartArray();
    for (size_t i = 0; i < framework.workloads.size(); ++i) {
      if (Count(framework, framework.workloads[i]->tasks, counts)) {
        writer.String(*framework.agent_ids[i]);
      }
    }
    writer.EndArray();
    for (const auto& past : framework.history->unreachable) {
      Count(framework, past->task, counts);
    }
    for (const auto& past : framework.history->completed) {
      Count(framework, past->task, counts);
    }
    document().Copy(",{");
    document().Copy(classic::FrameworkSummary(framework));
    EndSummary(counts, R"(,"slave_ids":)", ids);
  }

  void EndSummary(const classic::StateCounts& counts, absl::string_view key,
                  const std::string& ids) {
    document().Copy(classic::Counts(counts));
    document().Copy(key);
    document().Copy(ids);
    document().Copy("}");
  }

  // A heap instead of a sort, because it can be emptied in slices.
  void Tasks() {
    ForEachFramework(Which::kAll, [this](const FrameworkView& framework) {
      const std::string& only = query().tasks.framework_id;
      if (!only.empty() && only != framework.record->id) return;
      for (const Workload* workload : framework.workloads) {
        Collect(framework, workload->tasks);
      }
      for (const auto& past : framework.history->unreachable) {
        Collect(framework, past->task);
      }
      for (const auto& past : framework.history->completed) {
        Collect(framework, past->task);
      }
    });
    Text(R"(,"tasks":[)");
    Repeat([this, taken = size_t{0}]() mutable {
      const TaskQuery& page = query().tasks;
      const bool in_page = taken >= page.offset;
      if (heap_.empty() || (in_page && taken - page.offset >= page.limit)) {
        return false;
      }
      std::pop_heap(heap_.begin(), heap_.end());
      if (in_page) document().Refer(heap_.back().text);
      heap_.pop_back();
      ++taken;
      Spend(kHeapCost);
      return true;
    });
    Text("]");
  }

  void Collect(const FrameworkView& framework, const Elements& tasks) {
    for (size_t i = 0; i < tasks.elements.size(); ++i) {
      const Elements::Element& task = tasks.elements[i];
      if (!ShowsTask(framework, task)) continue;
      // An executor can report NaN, which has no order.
      const double time = std::isnan(task.start_time) ? 0 : task.start_time;
      heap_.push_back({query().tasks.ascending ? -time : time, heap_.size(),
                       tasks.TextOf(i)});
      std::push_heap(heap_.begin(), heap_.end());
      heap_charge_.Add(sizeof(Dated));
      Spend(kHeapCost);
    }
  }

  const Context& context_;
  std::vector<Dated> heap_;
  Charge heap_charge_;
};

}  // namespace

std::unique_ptr<Layout> MakeClassicLayout(const Context& context, Query query,
                                          std::shared_ptr<Snapshot> snapshot,
                                          const Meter& meter) {
  return std::make_unique<ClassicLayout>(context, std::move(query),
                                         std::move(snapshot), meter);
}

}  // namespace quorate::master
