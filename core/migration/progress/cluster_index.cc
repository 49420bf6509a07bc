#include "core/migration/progress/cluster_index.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/migration/definitions/definitions.h"

namespace quorate::migration {
namespace {

std::string TextAt(const json::Value& object, const char* key) {
  return std::string(object[key].AsString());
}

IndexedApp IndexDefinition(const json::Value& definition, bool is_pod) {
  const json::Value& volumes =
      (is_pod ? definition : definition["container"])["volumes"];
  const bool resident =
      std::ranges::any_of(volumes.items(), [](const json::Value& volume) {
        return volume["persistent"].is_object();
      });
  const json::Value& strategy = is_pod ? definition["scheduling"]["upgrade"]
                                       : definition["upgradeStrategy"];
  return {.definition = &definition,
          .is_pod = is_pod,
          .resident = resident,
          .stops_first = resident ||
                         (strategy["maximumOverCapacity"].AsDouble(1) == 0 &&
                          InstancesOf(definition) == 1) ||
                         TextAt(definition["labels"],
                                "MARATHON_SINGLE_INSTANCE_APP") == "true",
          .count = InstancesOf(definition)};
}

// The original lists a suspended resident instance with its last state.
constexpr absl::string_view kIdleStates[] = {
    "TASK_DROPPED", "TASK_ERROR",  "TASK_FAILED", "TASK_FINISHED",
    "TASK_GONE",    "TASK_KILLED", "TASK_UNKNOWN"};

void IndexTask(const json::Value& task, IndexedApp& app) {
  const absl::string_view state = task["state"].AsString();
  if (state.empty() || std::ranges::count(kIdleStates, state) > 0) {
    return app.idle.push_back(&task);
  }
  app.instances.push_back({TextAt(task, "id"), TextAt(task, "host")});
  const auto passed = std::ranges::count_if(
      task["healthCheckResults"].items(),
      [](const json::Value& result) { return result["alive"].AsBool(); });
  app.healthy +=
      state == "TASK_RUNNING" &&
      passed >= std::ssize((*app.definition)["healthChecks"].items());
}

}  // namespace

int64_t IndexedApp::CountOn(const std::string& host) const {
  return std::ranges::count(instances, host, &Instance::host);
}

ClusterIndex::ClusterIndex(const Export& cluster) : cluster(cluster) {
  for (const json::Value& app : cluster.apps) {
    apps[TextAt(app, "id")] = IndexDefinition(app, /*is_pod=*/false);
  }
  for (const json::Value& pod : cluster.pods) {
    apps[TextAt(pod, "id")] = IndexDefinition(pod, /*is_pod=*/true);
  }
  for (const json::Value& task : cluster.instances) {
    const auto app = apps.find(TextAt(task, "appId"));
    if (app != apps.end()) IndexTask(task, app->second);
  }
  for (const json::Value& instance : cluster.pod_instances) {
    const auto pod = apps.find(TextAt(instance, "podId"));
    const absl::string_view status = instance["status"].AsString();
    if (pod == apps.end() || status == "TERMINAL") continue;
    pod->second.instances.push_back(
        {TextAt(instance, "id"), TextAt(instance, "agentHostname")});
    pod->second.healthy += status == "STABLE";
  }
  for (const json::Value& deployment : cluster.deployments) {
    for (const char* key : {"affectedApps", "affectedPods"}) {
      for (const json::Value& id : deployment[key].items()) {
        const auto app = apps.find(std::string(id.AsString()));
        if (app != apps.end()) app->second.deploying = true;
      }
    }
  }
  for (const json::Value& agent : cluster.agents) {
    // The master may still list an earlier agent of the host.
    const json::Value*& entry = agents[TextAt(agent, "hostname")];
    if (entry == nullptr || agent["registered_time"].AsDouble() >
                                (*entry)["registered_time"].AsDouble()) {
      entry = &agent;
    }
  }
  for (const json::Value& job : cluster.jobs) jobs[TextAt(job, "name")] = &job;
  for (const json::Value& machine : cluster.down_machines) {
    down_machines[TextAt(machine, "hostname")] = &machine;
  }
}

const IndexedApp& ClusterIndex::App(const std::string& id) const {
  static const auto* const kMissing = new IndexedApp;
  const auto found = apps.find(id);
  return found == apps.end() ? *kMissing : found->second;
}

bool ClusterIndex::Serves(const std::string& host) const {
  const auto agent = agents.find(host);
  return agent != agents.end() && ((*agent->second)["active"].AsBool() ||
                                   (*agent->second)["deactivated"].AsBool());
}

std::vector<std::string> ClusterIndex::TasksOn(const std::string& host) const {
  const absl::string_view agent_id = (*agents.at(host))["id"].AsString();
  std::vector<std::string> ids;
  for (const json::Value& task : cluster.tasks) {
    if (task["slave_id"].AsString() == agent_id) {
      ids.push_back(TextAt(task, "id"));
    }
  }
  return ids;
}

std::set<std::string> ClusterIndex::VolumesOn(const std::string& host) const {
  std::set<std::string> ids;
  const auto agent = agents.find(host);
  if (agent == agents.end()) return ids;
  for (const auto& [role, resources] :
       (*agent->second)["reserved_resources_full"].members()) {
    for (const json::Value& resource : resources.items()) {
      ids.insert(TextAt(resource["disk"]["persistence"], "id"));
    }
  }
  ids.erase("");
  return ids;
}

bool IsAtLeast(const json::Value& version, int major, int minor) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(version.AsString(), '.');
  std::pair<int, int> numbers;
  return absl::SimpleAtoi(parts.first, &numbers.first) &&
         absl::SimpleAtoi(parts.second, &numbers.second) &&
         numbers >= std::pair(major, minor);
}

}  // namespace quorate::migration
