#include "core/agent/http/container_views.h"

#include <map>
#include <utility>
#include <vector>

#include "core/base/json/writer.h"
#include "core/protocol/api/json.h"

namespace quorate::agent {
namespace {

using json::JsonWriter;

struct Entry {
  const Executor& executor;  // That the container is, or is nested in.
  const Launch& launch;
};

std::vector<Entry> RunningContainers(const Workload& workload,
                                     const Containerizer& containerizer,
                                     bool show_nested,
                                     const auth::ViewFilter& filter) {
  std::map<std::string, const Executor*> executors;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (!MayViewContainer(*executor, *framework, filter)) continue;
      executors[executor->run->container_id] = executor.get();
    }
  }
  std::vector<Entry> entries;
  for (const std::string& id : containerizer.Running()) {
    const auto it =
        executors.find(show_nested ? id.substr(0, id.find('.')) : id);
    if (it == executors.end()) continue;
    entries.push_back({*it->second, *containerizer.Find(id)});
  }
  return entries;
}

// A container that is just ending has no statistics.
void WriteUsage(const Entry& entry, const Containerizer& containerizer,
                JsonWriter& writer) {
  const Executor& executor = entry.executor;
  writer.Key("executor_id").String(executor.id());
  writer.Key("executor_name").String(executor.info.name());
  writer.Key("framework_id").String(executor.run->framework_id);
  writer.Key("source").String(executor.info.source());
  const auto statistics = containerizer.Statistics(entry.launch.config.id);
  if (!statistics.ok()) return;
  writer.Key("statistics");
  api::WriteMessage(*statistics, writer);
}

}  // namespace

bool MayViewContainer(const Executor& executor, const Framework& framework,
                      const auth::ViewFilter& filter) {
  // A generated executor names no user, and runs as the user of its task.
  mesos::v1::ExecutorInfo effective;
  effective.mutable_command()->set_user(executor.user);
  return filter.Container(effective, framework.info);
}

std::string ContainersJson(const Workload& workload,
                           const Containerizer& containerizer,
                           const std::string& container_id,
                           const auth::ViewFilter& filter) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartArray();
  for (const Entry& entry :
       RunningContainers(workload, containerizer, false, filter)) {
    const std::string& id = entry.launch.config.id;
    if (!container_id.empty() && id != container_id) continue;
    writer.StartObject();
    writer.Key("container_id").String(id);
    WriteUsage(entry, containerizer, writer);
    writer.Key("status");
    api::WriteMessage(entry.launch.status, writer);
    writer.EndObject();
  }
  writer.EndArray();
  return text;
}

std::string StatisticsJson(const Workload& workload,
                           const Containerizer& containerizer,
                           const auth::ViewFilter& filter) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartArray();
  for (const Entry& entry :
       RunningContainers(workload, containerizer, false, filter)) {
    writer.StartObject();
    WriteUsage(entry, containerizer, writer);
    writer.EndObject();
  }
  writer.EndArray();
  return text;
}

void FillContainers(const Workload& workload,
                    const Containerizer& containerizer, bool show_nested,
                    mesos::v1::agent::Response::GetContainers* answer,
                    const auth::ViewFilter& filter) {
  for (const auto& [executor, launch] :
       RunningContainers(workload, containerizer, show_nested, filter)) {
    auto& container = *answer->add_containers();
    container.mutable_framework_id()->set_value(executor.run->framework_id);
    *container.mutable_executor_id() = executor.info.executor_id();
    container.set_executor_name(executor.info.name());
    *container.mutable_container_id() = launch.status.container_id();
    *container.mutable_container_status() = launch.status;
    auto statistics = containerizer.Statistics(launch.config.id);
    if (!statistics.ok()) continue;
    *container.mutable_resource_statistics() = *std::move(statistics);
  }
}

}  // namespace quorate::agent
