#include "core/marathon/http/views/pods.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/write.h"
#include "core/marathon/http/views/tasks.h"
#include "core/marathon/state/ports.h"
#include "core/protocol/client/tasks.h"

namespace quorate::marathon {
namespace {

void PutResources(const ResourceSpec& resources, ObjectWriter& out) {
  out.Object("resources")
      .Put("cpus", resources.cpus)
      .Put("mem", resources.mem)
      .Put("disk", resources.disk)
      .Put("gpus", resources.gpus);
}

ResourceSpec TotalResources(const RunSpec& pod) {
  ResourceSpec total =
      pod.executor_resources.value_or(kDefaultExecutorResources);
  for (const PodContainer& container : pod.pod()->containers) {
    total.cpus += container.resources.cpus;
    total.mem += container.resources.mem;
    total.disk += container.resources.disk;
    total.gpus += container.resources.gpus;
  }
  return total;
}

absl::string_view InstanceStatus(const Instance& instance) {
  const Condition condition = instance.condition();
  if (IsTerminal(condition) || condition == Condition::kKilling) {
    return "TERMINAL";
  }
  if (condition < Condition::kRunning) return "STAGING";
  const bool healthy =
      instance.healthy().value_or(!HasHealthChecks(*instance.spec));
  return condition == Condition::kRunning && healthy ? "STABLE" : "DEGRADED";
}

io::WallTime LastChange(const Instance& instance) {
  io::WallTime time = instance.staged_at;
  for (const Task& task : instance.tasks)
    time = std::max(time, task.updated_at);
  return time;
}

void PutTimes(io::WallTime changed, io::WallTime updated, ObjectWriter& out) {
  out.Put("statusSince", changed).Put("lastChanged", changed);
  out.Put("lastUpdated", updated);
}

void WriteHealthCondition(const HealthResult& result, ObjectWriter& out) {
  const io::WallTime time =
      (result.alive ? result.last_success : result.last_failure)
          .value_or(io::WallTime());
  out.Put("name", "healthy").Put("value", result.alive ? "true" : "false");
  out.Put("reason", "health-reported-by-mesos");
  out.Put("lastChanged", time).Put("lastUpdated", time);
}

void WriteContainer(const Instance& instance, size_t index, ObjectWriter& out) {
  const PodContainer& container = instance.spec->pod()->containers[index];
  const Task& task = instance.tasks[index];
  out.Put("name", container.name).Put("containerId", task.id);
  out.Put("status", TaskStateName(task.condition));
  out.PutIfSet("message", task.message);
  PutTimes(task.updated_at, task.updated_at, out);
  PutResources(container.resources, out);
  out.PutEach("conditions", task.health, WriteHealthCondition);
  std::vector<BoundPort> ports = BoundPorts(instance);
  std::erase_if(ports, [&](const BoundPort& port) {
    return port.declared.task != index;
  });
  out.PutEach("endpoints", ports,
              [&](const BoundPort& port, ObjectWriter& item) {
                item.Put("name", port.declared.name);
                item.PutIfSet("allocatedHostPort", port.host);
                if (!task.health.empty() && container.health_check &&
                    container.health_check->endpoint == port.declared.name) {
                  item.Put("healthy", task.health.front().alive);
                }
              });
}

void WriteTermination(const TaskFailure& failure, ObjectWriter& out) {
  const std::string& task = failure.task_id;
  out.Put("instanceID", client::ParseTaskId(task).InstanceId())
      .Put("message", failure.message);
  out.Put("terminatedAt", failure.time);
  out.PutEach("containers", std::vector<int>(1), [&](int, ObjectWriter& item) {
    item.Put("containerId", task);
    item.Put("lastKnownState", TaskStateName(failure.condition));
    item.Object("termination").Put("message", failure.message);
  });
}

}  // namespace

void WritePodInstance(const Instance* instance, ObjectWriter& out) {
  const RunSpec& pod = *instance->spec;
  out.Put("id", instance->id).Put("status", InstanceStatus(*instance));
  PutTimes(LastChange(*instance), LastChange(*instance), out);
  out.Put("agentHostname", instance->agent->hostname);
  out.Put("agentId", instance->agent->id);
  out.PutIfSet("agentRegion", instance->agent->region);
  out.PutIfSet("agentZone", instance->agent->zone);
  out.Put("role", pod.role);
  out.Put("specReference", absl::StrCat("/v2/pods", pod.id, "::versions/",
                                        FormatTimestamp(pod.version)));
  PutResources(TotalResources(pod), out);
  out.PutEach("networks", pod.networks,
              [&](const NetworkSpec& network, ObjectWriter& item) {
                item.PutIfSet("name", network.name);
                item.Put("addresses", instance->tasks.front().ip_addresses);
              });
  out.Put("conditions", std::vector<int>());
  PutLocalVolumes(pod, instance->id, out, instance->volume_ids.get());
  out.PutEach("containers", instance->tasks,
              [&](const Task& task, ObjectWriter& item) {
                WriteContainer(*instance, &task - instance->tasks.data(), item);
              });
}

void WritePodStatus(const State& state, const RunSpec& pod, io::WallTime now,
                    ObjectWriter& out) {
  Instances instances = InstancesOf(state, pod.id);
  std::erase_if(instances,
                [](const Instance* one) { return !one->spec->pod(); });
  io::WallTime changed = pod.version;
  int stable = 0;
  for (const Instance* instance : instances) {
    changed = std::max(changed, LastChange(*instance));
    stable += InstanceStatus(*instance) == "STABLE" ? 1 : 0;
  }
  const bool is_stable =
      stable == pod.instances && stable == std::ssize(instances);
  out.Put("id", pod.id).Put("status", is_stable ? "STABLE" : "DEGRADED");
  out.PutIfSet("message", LaunchObstacle(pod));
  PutTimes(changed, now, out);
  {
    ObjectWriter spec = out.Object("spec");
    WriteSpec(pod, spec);
  }
  out.PutEach("instances", instances, WritePodInstance);
  std::vector<TaskFailure> failures;
  if (const Workload* workload = state.FindWorkload(pod.id);
      workload != nullptr && workload->last_failure) {
    failures.push_back(*workload->last_failure);
  }
  out.PutEach("terminationHistory", failures, WriteTermination);
}

}  // namespace quorate::marathon
