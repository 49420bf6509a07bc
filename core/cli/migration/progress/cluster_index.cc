#include "core/cli/migration/progress/cluster_index.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/records.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/deployments.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/maintenance.h"
#include "core/protocol/client/tasks.h"

namespace quorate::migration {
namespace {

IndexedApp IndexDefinition(const json::Value& record, bool is_pod) {
  auto definition = client::As<client::Definition>(record);
  const bool resident =
      std::ranges::any_of(definition.volumes, &client::Volume::persistent);
  return {.definition = &record,
          .is_pod = is_pod,
          .resident = resident,
          .stops_first =
              resident ||
              (definition.maximum_over_capacity == 0 &&
               definition.instances == 1) ||
              definition.labels["MARATHON_SINGLE_INSTANCE_APP"] == "true",
          .count = definition.instances,
          .health_checks = std::ssize(definition.health_checks),
          .tasks_per_instance = is_pod ? std::ssize(definition.containers) : 1};
}

void IndexTask(const json::Value& record,
               std::map<std::string, IndexedApp>& apps) {
  const auto task = client::As<client::AppTask>(record);
  const auto found = apps.find(task.app_id);
  if (found == apps.end()) return;
  IndexedApp& app = found->second;
  // The original lists a suspended resident instance with its last state.
  if (!client::MayBeLive(task.state)) return app.idle.push_back(&record);
  app.instances.push_back({task.id, task.host});
  app.healthy +=
      task.state == "TASK_RUNNING" &&
      std::ranges::count_if(task.health, &client::HealthResult::alive) >=
          app.health_checks;
}

}  // namespace

int64_t IndexedApp::CountOn(const std::string& host) const {
  return std::ranges::count(instances, host, &Instance::host);
}

ClusterIndex::ClusterIndex(const Export& cluster) : cluster(cluster) {
  for (const json::Value& app : cluster.apps) {
    apps[std::string(IdOf(app))] = IndexDefinition(app, /*is_pod=*/false);
  }
  for (const json::Value& pod : cluster.pods) {
    apps[std::string(IdOf(pod))] = IndexDefinition(pod, /*is_pod=*/true);
  }
  for (const json::Value& task : cluster.instances) IndexTask(task, apps);
  for (const auto& instance :
       client::AllAs<client::PodInstance>(cluster.pod_instances)) {
    const auto pod = apps.find(instance.pod_id);
    if (pod == apps.end() || !instance.may_be_live()) continue;
    pod->second.instances.push_back({instance.id, instance.host});
    pod->second.healthy += instance.status == "STABLE";
  }
  for (const auto& deployment :
       client::AllAs<client::Deployment>(cluster.deployments)) {
    for (const std::string& id : deployment.affected) {
      const auto app = apps.find(id);
      if (app != apps.end()) app->second.deploying = true;
    }
  }
  for (const json::Value& record : cluster.agents) {
    const auto agent = client::As<client::Agent>(record);
    // The master may still list an earlier agent of the host.
    if (!agents.contains(agent.hostname) ||
        agent.registered_time > AgentOn(agent.hostname).registered_time) {
      agents[agent.hostname] = &record;
    }
  }
  for (const json::Value& job : cluster.jobs)
    jobs[client::As<client::Job>(job).name] = &job;
  for (const json::Value& machine : cluster.down_machines) {
    down_machines[client::As<client::Machine>(machine).hostname] = &machine;
  }
}

client::Agent ClusterIndex::AgentOn(const std::string& host) const {
  return client::As<client::Agent>(*agents.at(host));
}

const IndexedApp& ClusterIndex::App(const std::string& id) const {
  static const auto* const kMissing = new IndexedApp;
  const auto found = apps.find(id);
  return found == apps.end() ? *kMissing : found->second;
}

bool ClusterIndex::Serves(const std::string& host) const {
  if (!agents.contains(host)) return false;
  const client::Agent agent = AgentOn(host);
  return agent.is_active() || agent.deactivated;
}

bool ClusterIndex::IsMachineOf(const client::Machine& machine,
                               const std::string& host) const {
  if (!machine.hostname.empty())
    return absl::EqualsIgnoreCase(machine.hostname, host);
  return agents.contains(host) && AgentOn(host).Ip() == machine.ip;
}

std::vector<std::string> ClusterIndex::TasksOn(const std::string& host) const {
  const std::string agent_id = AgentOn(host).id;
  std::vector<std::string> ids;
  for (const json::Value& record : cluster.tasks) {
    const auto task = client::As<client::Task>(record);
    if (task.allocation.agent_id == agent_id) ids.push_back(task.id);
  }
  return ids;
}

std::set<std::string> ClusterIndex::VolumesOn(const std::string& host) const {
  if (!agents.contains(host)) return {};
  const std::vector<std::string> ids = AgentOn(host).VolumeIds();
  return {ids.begin(), ids.end()};
}

bool IsAtLeast(absl::string_view version, int major, int minor) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(version, '.');
  std::pair<int, int> numbers;
  return absl::SimpleAtoi(parts.first, &numbers.first) &&
         absl::SimpleAtoi(parts.second, &numbers.second) &&
         numbers >= std::pair(major, minor);
}

}  // namespace quorate::migration
