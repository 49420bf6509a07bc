#include "core/agent/http/views.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/build/git_sha.h"
#include "core/base/build/release.h"
#include "core/base/json/writer.h"
#include "core/base/version.h"
#include "core/protocol/api/json.h"
#include "core/resources/attributes.h"
#include "core/resources/operations.h"
#include "core/resources/resource_codec.h"
#include "core/resources/resources.h"

namespace quorate::agent {
namespace {

using auth::ViewFilter;
using json::JsonWriter;
using mesos::v1::FrameworkInfo;
using mesos::v1::TaskStatus;
using mesos::v1::agent::Response;

// The resources were validated when the agent received them.
Resources ToResources(const Resources::Protos& protos) {
  auto resources = Resources::FromProto(protos);
  return resources.ok() ? *std::move(resources) : Resources();
}

void WriteFull(const Resources& resources, JsonWriter& writer) {
  // As in Mesos, these endpoints write both forms of reservations, as far as
  // the classic one can express them.
  Resources::Protos protos;
  resources.ToProto(&protos);
  for (mesos::v1::Resource& resource : protos) {
    mesos::v1::Resource classic = resource;
    if (!ToClassicForm(classic)) continue;
    classic.mutable_reservations()->Swap(resource.mutable_reservations());
    resource = std::move(classic);
  }
  writer.StartArray();
  for (const auto& resource : protos) api::WriteMessage(resource, writer);
  writer.EndArray();
}

void WriteByRole(const Resources& resources, const ViewFilter& filter,
                 const std::function<void(const Resources&)>& write,
                 JsonWriter& writer) {
  writer.StartObject();
  for (const auto& [role, part] : resources.Reserved()) {
    if (!filter.Role(role)) continue;
    writer.Key(role);
    write(part);
  }
  writer.EndObject();
}

void WriteResources(const Snapshot& snapshot, const ViewFilter& filter,
                    JsonWriter& writer) {
  const Resources total = snapshot.total != nullptr
                              ? *snapshot.total
                              : ToResources(snapshot.info.resources());
  const Resources used = snapshot.workload.Used();
  const auto summary = [&writer](const Resources& resources) {
    resources.WriteSummary(writer);
  };
  const auto full = [&writer](const Resources& resources) {
    WriteFull(resources, writer);
  };
  writer.Key("resources");
  summary(total);
  writer.Key("reserved_resources");
  WriteByRole(total, filter, summary, writer);
  writer.Key("unreserved_resources");
  summary(total.Unreserved());
  writer.Key("reserved_resources_full");
  WriteByRole(total, filter, full, writer);
  writer.Key("unreserved_resources_full");
  full(total.Unreserved());
  writer.Key("reserved_resources_allocated");
  WriteByRole(used, filter, summary, writer);
  writer.Key("unreserved_resources_allocated");
  summary(used.Unreserved());
}

// The role for which something is allocated.
std::string RoleOf(const Resources::Protos& resources) {
  return resources.empty() ? "*" : resources[0].allocation_info().role();
}

void WriteStatus(const TaskStatus& status, JsonWriter& writer) {
  writer.StartObject();
  writer.Key("state").String(TaskState_Name(status.state()));
  writer.Key("timestamp").Double(status.timestamp());
  if (status.has_labels()) {
    writer.Key("labels").StartArray();
    for (const auto& label : status.labels().labels()) {
      api::WriteMessage(label, writer);
    }
    writer.EndArray();
  }
  if (status.has_container_status()) {
    mesos::v1::ContainerStatus container = status.container_status();
    container.clear_executor_pid();
    writer.Key("container_status");
    api::WriteMessage(container, writer);
  }
  if (status.has_healthy()) writer.Key("healthy").Bool(status.healthy());
  writer.EndObject();
}

// What the caller may see of one framework.
struct FrameworkView {
  const ViewFilter& filter;
  const FrameworkInfo& info;

  bool Shows(const Executor& executor) const {
    // A generated executor runs as the user of its task.
    return (executor.generated ? filter.Framework(info)
                               : filter.Executor(executor.info, info)) &&
           filter.ExecutorOfUser(executor.user);
  }
  bool Shows(const Task& task) const {
    const mesos::v1::CommandInfo& command =
        task.info.has_command() ? task.info.command()
                                : task.info.executor().command();
    return filter.TaskOfUser(command.user(), info);
  }
};

void WriteTask(const FrameworkView& view, const Executor& executor,
               const Task& task, JsonWriter& writer) {
  if (!view.Shows(task)) return;
  const mesos::v1::TaskInfo& info = task.info;
  writer.StartObject();
  writer.Key("id").String(task.id());
  writer.Key("name").String(info.name());
  writer.Key("framework_id").String(executor.run->framework_id);
  writer.Key("executor_id").String(executor.generated ? "" : executor.id());
  writer.Key("slave_id").String(info.agent_id().value());
  writer.Key("state").String(TaskState_Name(task.state));
  writer.Key("resources");
  ToResources(info.resources()).WriteSummary(writer);
  writer.Key("role").String(RoleOf(info.resources()));
  writer.Key("statuses").StartArray();
  for (const auto& status : task.statuses) WriteStatus(*status, writer);
  writer.EndArray();
  if (info.has_labels()) {
    writer.Key("labels").StartArray();
    for (const auto& label : info.labels().labels()) {
      api::WriteMessage(label, writer);
    }
    writer.EndArray();
  }
  if (info.has_discovery()) {
    writer.Key("discovery");
    api::WriteMessage(info.discovery(), writer);
  }
  if (info.has_container()) {
    writer.Key("container");
    api::WriteMessage(info.container(), writer);
  }
  writer.EndObject();
}

void WriteTasks(const FrameworkView& view, const Executor& executor,
                Task::Phase phase, JsonWriter& writer) {
  for (const auto& [id, task] : executor.tasks) {
    if (task.phase == phase) WriteTask(view, executor, task, writer);
  }
}

void WriteExecutor(const FrameworkView& view, const Executor& executor,
                   JsonWriter& writer) {
  if (!view.Shows(executor)) return;
  Resources used = executor.Used();
  if (executor.state == Executor::State::kTerminated) {
    used = ToResources(executor.info.resources());
  }
  writer.StartObject();
  writer.Key("id").String(executor.id());
  writer.Key("name").String(executor.info.name());
  writer.Key("source").String(executor.info.source());
  writer.Key("container").String(executor.run->container_id);
  writer.Key("directory").String(executor.sandbox);
  writer.Key("resources");
  used.WriteSummary(writer);
  writer.Key("role").String(RoleOf(executor.info.resources()));
  if (executor.info.has_labels()) {
    writer.Key("labels").StartArray();
    for (const auto& label : executor.info.labels().labels()) {
      api::WriteMessage(label, writer);
    }
    writer.EndArray();
  }
  writer.Key("tasks").StartArray();
  WriteTasks(view, executor, Task::Phase::kLaunched, writer);
  writer.EndArray();
  writer.Key("queued_tasks").StartArray();
  WriteTasks(view, executor, Task::Phase::kQueued, writer);
  writer.EndArray();
  writer.Key("completed_tasks").StartArray();
  for (const Task& task : executor.completed) {
    WriteTask(view, executor, task, writer);
  }
  WriteTasks(view, executor, Task::Phase::kTerminated, writer);
  writer.EndArray();
  writer.EndObject();
}

void WriteFramework(const Framework& framework, const ViewFilter& filter,
                    JsonWriter& writer) {
  const FrameworkInfo& info = framework.info;
  if (!filter.Framework(info)) return;
  const FrameworkView view{filter, info};
  writer.StartObject();
  writer.Key("id").String(framework.id());
  writer.Key("name").String(info.name());
  writer.Key("user").String(info.user());
  writer.Key("failover_timeout").Double(info.failover_timeout());
  writer.Key("checkpoint").Bool(info.checkpoint());
  writer.Key("hostname").String(info.hostname());
  if (info.has_principal()) writer.Key("principal").String(info.principal());
  if (info.roles_size() > 0) {
    writer.Key("roles").StartArray();
    for (const std::string& role : info.roles()) writer.String(role);
    writer.EndArray();
  } else {
    writer.Key("role").String(info.role());
  }
  writer.Key("executors").StartArray();
  for (const auto& [id, executor] : framework.executors) {
    WriteExecutor(view, *executor, writer);
  }
  writer.EndArray();
  writer.Key("completed_executors").StartArray();
  for (const auto& executor : framework.completed) {
    WriteExecutor(view, *executor, writer);
  }
  writer.EndArray();
  writer.EndObject();
}

void WriteFlags(const std::map<std::string, std::string>& flags,
                JsonWriter& writer) {
  writer.StartObject();
  for (const auto& [name, value] : flags) writer.Key(name).String(value);
  writer.EndObject();
}

using OnExecutor = std::function<void(const Framework&, const Executor&)>;

void ForEachLive(const Workload& workload, const OnExecutor& visit) {
  for (const auto& [id, framework] : workload.frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      visit(*framework, *executor);
    }
  }
}

void ForEachCompleted(const Workload& workload, const OnExecutor& visit) {
  for (const auto& [id, framework] : workload.frameworks()) {
    for (const auto& executor : framework->completed) {
      visit(*framework, *executor);
    }
  }
  for (const auto& framework : workload.completed()) {
    for (const auto& executor : framework->completed) {
      visit(*framework, *executor);
    }
  }
}

void WriteVersion(JsonWriter& writer) {
  writer.Key("version").String(kVersion);
  writer.Key("build_date").String(kBuildDate);
  writer.Key("build_time").Double(kBuildTime);
  writer.Key("build_user").String(kBuildUser);
  if (const std::string sha = GitSha(); !sha.empty())
    writer.Key("git_sha").String(sha);
}

void WriteDomainAndDrain(const Snapshot& snapshot, JsonWriter& writer) {
  if (snapshot.info.has_domain()) {
    writer.Key("domain");
    api::WriteMessage(snapshot.info.domain(), writer);
  }
  if (snapshot.drain == nullptr) return;
  writer.Key("drain_config");
  api::WriteMessage(snapshot.drain->config(), writer);
  writer.Key("estimated_drain_start_time_seconds")
      .Double(static_cast<double>(snapshot.drain->start_time().nanoseconds()) /
              1e9);
}

}  // namespace

const std::vector<std::string>& Capabilities() {
  static const auto& capabilities = *new std::vector<std::string>{
      "MULTI_ROLE",    "HIERARCHICAL_ROLE",        "RESERVATION_REFINEMENT",
      "RESIZE_VOLUME", "AGENT_OPERATION_FEEDBACK", "AGENT_DRAINING"};
  return capabilities;
}

std::string StateJson(const Snapshot& snapshot, const ViewFilter& filter) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  WriteVersion(writer);
  writer.Key("start_time").Double(io::ToUnixSeconds(snapshot.start_time));
  writer.Key("id").String(snapshot.info.id().value());
  writer.Key("pid").String(absl::StrCat("slave(1)@", snapshot.self.ToString()));
  writer.Key("hostname").String(snapshot.info.hostname());
  writer.Key("capabilities").StartArray();
  for (const std::string& name : Capabilities()) writer.String(name);
  writer.EndArray();
  WriteDomainAndDrain(snapshot, writer);
  WriteResources(snapshot, filter, writer);
  writer.Key("resource_providers").StartArray().EndArray();
  writer.Key("attributes");
  WriteAttributes(snapshot.info.attributes(), writer);
  if (!snapshot.master_hostname.empty()) {
    writer.Key("master_hostname").String(snapshot.master_hostname);
  }
  const auto log_dir = snapshot.options.flags.find("log_dir");
  if (filter.Flags()) {
    if (log_dir != snapshot.options.flags.end()) {
      writer.Key("log_dir").String(log_dir->second);
    }
    writer.Key("flags");
    WriteFlags(snapshot.options.flags, writer);
  }
  writer.Key("frameworks").StartArray();
  for (const auto& [id, framework] : snapshot.workload.frameworks()) {
    WriteFramework(*framework, filter, writer);
  }
  writer.EndArray();
  writer.Key("completed_frameworks").StartArray();
  for (const auto& framework : snapshot.workload.completed()) {
    WriteFramework(*framework, filter, writer);
  }
  writer.EndArray();
  writer.EndObject();
  return text;
}

std::string FlagsJson(const std::map<std::string, std::string>& flags) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("flags");
  WriteFlags(flags, writer);
  writer.EndObject();
  return text;
}

std::string VersionJson() {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  WriteVersion(writer);
  writer.Key("quorate_version").String(kRelease);
  writer.EndObject();
  return text;
}

// -----------------------------------------------------------------------------
// Operator API

void FillTasks(const Workload& workload, Response::GetTasks* answer,
               const ViewFilter& filter) {
  ForEachLive(
      workload, [&](const Framework& framework, const Executor& executor) {
        for (const auto& [id, task] : executor.tasks) {
          if (!FrameworkView{filter, framework.info}.Shows(task)) continue;
          mesos::v1::Task* entry = task.phase == Task::Phase::kQueued
                                       ? answer->add_queued_tasks()
                                   : task.phase == Task::Phase::kLaunched
                                       ? answer->add_launched_tasks()
                                       : answer->add_terminated_tasks();
          *entry = ToApi(executor, task);
        }
      });
  const auto add = [&](const Framework& framework, const Executor& executor) {
    for (const Task& task : executor.completed) {
      if (!FrameworkView{filter, framework.info}.Shows(task)) continue;
      *answer->add_completed_tasks() = ToApi(executor, task);
    }
  };
  ForEachLive(workload, add);
  ForEachCompleted(workload, add);
}

void FillExecutors(const Workload& workload, Response::GetExecutors* answer,
                   const ViewFilter& filter) {
  ForEachLive(
      workload, [&](const Framework& framework, const Executor& executor) {
        if (!FrameworkView{filter, framework.info}.Shows(executor)) return;
        *answer->add_executors()->mutable_executor_info() = executor.info;
      });
  ForEachCompleted(workload, [&](const Framework& framework,
                                 const Executor& executor) {
    if (!FrameworkView{filter, framework.info}.Shows(executor)) return;
    *answer->add_completed_executors()->mutable_executor_info() = executor.info;
  });
}

void FillFrameworks(const Workload& workload, Response::GetFrameworks* answer,
                    const ViewFilter& filter) {
  for (const auto& [id, framework] : workload.frameworks()) {
    if (!filter.Framework(framework->info)) continue;
    *answer->add_frameworks()->mutable_framework_info() = framework->info;
  }
  for (const auto& framework : workload.completed()) {
    if (!filter.Framework(framework->info)) continue;
    *answer->add_completed_frameworks()->mutable_framework_info() =
        framework->info;
  }
}

void FillAgent(const Snapshot& snapshot, Response::GetAgent* answer,
               const ViewFilter& filter) {
  *answer->mutable_agent_info() = snapshot.info;
  answer->mutable_agent_info()->clear_resources();
  for (const mesos::v1::Resource& resource : snapshot.info.resources()) {
    if (filter.Resource(resource))
      *answer->mutable_agent_info()->add_resources() = resource;
  }
  if (snapshot.drain == nullptr) return;
  *answer->mutable_drain_config() = snapshot.drain->config();
  *answer->mutable_estimated_drain_start_time() = snapshot.drain->start_time();
}

void FillOperations(const Snapshot& snapshot, Response::GetOperations* answer,
                    const ViewFilter& filter) {
  if (snapshot.operations == nullptr) return;
  // The agent may not know the framework of an operation, so the roles decide.
  const auto is_visible = [&filter](const Resources& resources) {
    return std::ranges::all_of(
        resources.Reserved(),
        [&filter](const auto& entry) { return filter.Role(entry.first); });
  };
  for (const mesos::v1::Operation& operation : *snapshot.operations) {
    const absl::StatusOr<Conversion> conversion =
        ConversionOf(operation.info());
    if (filter.all() || (conversion.ok() && is_visible(conversion->consumed) &&
                         is_visible(conversion->converted))) {
      *answer->add_operations() = operation;
    }
  }
}

}  // namespace quorate::agent
