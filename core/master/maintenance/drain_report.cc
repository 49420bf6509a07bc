#include "core/master/maintenance/drain_report.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/writer.h"
#include "core/master/maintenance/schedule.h"
#include "core/master/state/context.h"
#include "core/master/state/host_records.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
namespace {

using json::JsonWriter;

// The report lists so many tasks of each of several agents, and in all; it
// counts the rest.
constexpr size_t kMaxTasksPerAgent = 100;
constexpr size_t kMaxTasks = 10000;

double ToSeconds(int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1e9;
}

class Report {
 public:
  Report(const Context& context, const auth::ViewFilter& filter,
         size_t tasks_per_agent, JsonWriter& writer)
      : context_(context),
        state_(context.registry->state()),
        filter_(filter),
        tasks_per_agent_(tasks_per_agent),
        writer_(writer) {
    writer_.Key("agents").StartArray();
  }

  void Add(const std::string& id) {
    const Agent* agent = context_.cluster.FindAgent(id);
    const auto admitted = state_.admitted().find(id);
    writer_.StartObject().Key("agent_id").String(id);
    writer_.Key("hostname")
        .String(admitted == state_.admitted().end()
                    ? ""
                    : admitted->second.info().hostname());
    WriteState(id);
    writer_.Key("connected").Bool(agent != nullptr && agent->connected());
    writer_.Key("scheduled").Bool(agent != nullptr && agent->unavailability);
    writer_.Key("operations")
        .Uint(agent == nullptr ? 0 : agent->operations.size());
    WriteWorkload(agent);
    writer_.EndObject();
  }

  void Finish(bool with_machines) {
    writer_.EndArray();
    if (with_machines) {
      WriteMachines();
      WriteFullDisks();
    }
  }

 private:
  void WriteMachines() {
    const MachineIndex index(state_.maintenance());
    std::map<MachineIndex::Key, std::vector<std::string>> agents;
    for (const auto& [id, agent] : context_.cluster.agents()) {
      if (const auto* machine =
              index.Find(agent->info.hostname(), agent->address.ip)) {
        agents[{machine->id.hostname(), machine->id.ip()}].push_back(id);
      }
    }
    writer_.Key("machines").StartArray();
    for (const auto& [key, machine] : index.machines()) {
      writer_.StartObject();
      writer_.Key("hostname").String(key.first).Key("ip").String(key.second);
      writer_.Key("mode").String(machine.is_down ? "DOWN" : "SCHEDULED");
      writer_.Key("start_time")
          .Double(ToSeconds(machine.unavailability.start().nanoseconds()));
      writer_.Key("agent_ids").StartArray();
      for (const std::string& id : agents[key]) writer_.String(id);
      writer_.EndArray().EndObject();
    }
    writer_.EndArray();
  }

  void WriteFullDisks() {
    writer_.Key("full_disks").StartArray();
    for (const auto& [id, agent] : context_.cluster.agents()) {
      if (!agent->full_disk || !agent->connected()) continue;
      const wire::FullDisk& disk = *agent->full_disk;
      writer_.StartObject().Key("agent_id").String(id);
      writer_.Key("hostname").String(agent->info.hostname());
      writer_.Key("shortage").String(disk.shortage());
      if (IsVisible(disk.framework_id(), disk.task_id())) {
        writer_.Key("framework_id").String(disk.framework_id());
        writer_.Key("task_id").String(disk.task_id());
        writer_.Key("task_usage").String(disk.task_usage());
      }
      writer_.EndObject();
    }
    writer_.EndArray();
  }

  bool IsVisible(const std::string& framework_id,
                 const std::string& task_id) const {
    const Framework* framework = context_.cluster.FindFramework(framework_id);
    if (framework == nullptr || !framework->tasks.contains(task_id))
      return false;
    mesos::v1::Task info;
    framework->tasks.at(task_id).info.Unpack(&info);
    return filter_.Task(info, framework->info);
  }

  void WriteState(const std::string& id) {
    const auto entry = state_.deactivations().find(id);
    writer_.Key("state");
    if (entry == state_.deactivations().end()) {
      writer_.String(state_.gone().count(id) > 0 ? "GONE" : "ACTIVE");
    } else if (!entry->second.has_drain_info()) {
      writer_.String("DEACTIVATED");
    } else {
      const mesos::v1::DrainInfo& info = entry->second.drain_info();
      writer_.String(mesos::v1::DrainState_Name(info.state()));
      writer_.Key("start_time")
          .Double(ToSeconds(entry->second.drain_start_time().nanoseconds()));
      if (info.config().has_max_grace_period()) {
        writer_.Key("max_grace_period_seconds")
            .Double(ToSeconds(info.config().max_grace_period().nanoseconds()));
      }
    }
    writer_.Key("mark_gone")
        .Bool(entry != state_.deactivations().end() &&
              entry->second.drain_info().config().mark_gone());
  }

  void WriteWorkload(const Agent* agent) {
    size_t tasks = 0, executors = 0;
    writer_.Key("tasks").StartArray();
    if (agent != nullptr) {
      for (const auto& [framework_id, ids] : agent->tasks) {
        const Framework& framework =
            *context_.cluster.FindFramework(framework_id);
        for (const std::string& id : ids) {
          if (++tasks > tasks_per_agent_ || listed_ >= kMaxTasks) continue;
          WriteTask(framework, framework.tasks.at(id));
        }
      }
      for (const auto& [id, some] : agent->executors) executors += some.size();
    }
    writer_.EndArray();
    writer_.Key("task_count").Uint(tasks).Key("executors").Uint(executors);
  }

  void WriteTask(const Framework& framework, const Task& task) {
    mesos::v1::Task info;
    task.info.Unpack(&info);
    if (!filter_.Task(info, framework.info)) return;
    ++listed_;
    writer_.StartObject();
    writer_.Key("framework_id").String(framework.id);
    writer_.Key("framework_connected").Bool(framework.connected());
    writer_.Key("task_id").String(task.id());
    writer_.Key("name").String(info.name());
    writer_.Key("state").String(mesos::v1::TaskState_Name(task.info.state()));
    writer_.EndObject();
  }

  const Context& context_;
  const registry::RegistryState& state_;
  const auth::ViewFilter& filter_;
  const size_t tasks_per_agent_;
  JsonWriter& writer_;
  size_t listed_ = 0;
};

}  // namespace

absl::StatusOr<std::string> ResolveAgent(const registry::RegistryState& state,
                                         const std::string& agent) {
  if (state.admitted().count(agent) + state.unreachable().count(agent) +
          state.gone().count(agent) >
      0) {
    return agent;
  }
  constexpr size_t kMaxNamed = 10;
  std::vector<std::string> ids;
  for (const auto& [id, entry] : state.admitted()) {
    if (ids.size() < kMaxNamed &&
        absl::EqualsIgnoreCase(entry.info().hostname(), agent)) {
      ids.push_back(id);
    }
  }
  if (const HostRecord* host = FindHost(state, absl::AsciiStrToLower(agent));
      host != nullptr && ids.empty()) {
    ids = AgentsByHost(state)[host->name()];
    // A host that has got a new agent id also has an unreachable one.
    const auto is_away = [&](const std::string& id) {
      return !state.admitted().contains(id);
    };
    if (!std::ranges::all_of(ids, is_away)) std::erase_if(ids, is_away);
  }
  if (ids.size() == 1) return ids.front();
  if (ids.empty()) {
    return absl::NotFoundError(
        "No agent has this ID or host name; 'mesos agents' "
        "lists the agents");
  }
  return absl::InvalidArgumentError(
      absl::StrCat("Several agents have this host name; use one of the IDs ",
                   absl::StrJoin(ids, ", ")));
}

void WriteDrains(const Context& context, const auth::ViewFilter& filter,
                 const std::string& agent_id, JsonWriter& writer) {
  Report report(context, filter,
                agent_id.empty() ? kMaxTasksPerAgent : kMaxTasks, writer);
  if (agent_id.empty()) {
    for (const auto& [id, entry] : context.registry->state().deactivations())
      report.Add(id);
  } else {
    report.Add(agent_id);
  }
  report.Finish(/*with_machines=*/agent_id.empty());
}

}  // namespace quorate::master
