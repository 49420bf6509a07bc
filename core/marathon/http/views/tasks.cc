#include "core/marathon/http/views/tasks.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/state/ports.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/api/json.h"

namespace quorate::marathon {
namespace {

void PutCheckResult(const CheckResult& result, ObjectWriter& out) {
  ObjectWriter object = out.Object("checkResult");
  if (result.exit_code) {
    object.Object("command").Put("exitCode", *result.exit_code);
  } else if (result.http_status) {
    object.Object("http").Put("statusCode", *result.http_status);
  } else if (result.tcp_succeeded) {
    object.Object("tcp").Put("succeeded", *result.tcp_succeeded);
  }
}

// A new master takes ten minutes to report an agent that failed together with
// its predecessor. Clients learn of it when they would without a failover.
Condition ShownCondition(const Instance& instance, Condition reported) {
  return instance.suspicion == Suspicion::kLost && !IsTerminal(reported)
             ? Condition::kUnreachable
             : reported;
}

void WriteTaskWith(const Instance& instance,
                   const std::vector<int>& service_ports, ObjectWriter& out) {
  const Task& task = instance.tasks.front();
  out.Put("id", task.id).Put("appId", instance.spec->id);
  out.Put("host", instance.agent->hostname).Put("slaveId", instance.agent->id);
  out.Put("ports", task.host_ports).Put("servicePorts", service_ports);
  PutIpAddresses(task, out);
  out.Put("state", TaskStateName(ShownCondition(instance, task.condition)));
  out.Put("stagedAt", instance.staged_at);
  out.PutIfSet("startedAt", task.started_at);
  if (task.process.restarts > 0) {
    out.Put("restarts", task.process.restarts)
        .Put("restarting", task.process.state == TaskProcess::State::kDown);
    out.PutIfSet("restartedAt", task.process.restarted_at);
  }
  if (task.process.lacks_check) out.Put("unchecked", true);
  out.Put("version", instance.spec->version);
  out.PutEach("healthCheckResults", task.health,
              [&](const HealthResult& result, ObjectWriter& item) {
                item.Put("alive", result.alive).Put("instanceId", instance.id);
                item.Put("consecutiveFailures", result.consecutive_failures);
                item.PutIfSet("firstSuccess", result.first_success);
                item.PutIfSet("lastSuccess", result.last_success);
                item.PutIfSet("lastFailure", result.last_failure);
                item.PutIfSet("lastFailureCause", result.last_failure_cause);
              });
  if (task.check) PutCheckResult(*task.check, out);
  PutLocalVolumes(*instance.spec, instance.id, out, instance.volume_ids.get());
  out.Put("role", instance.spec->role);
  out.PutIfSet("region", instance.agent->region);
  out.PutIfSet("zone", instance.agent->zone);
}

// Empty if the task has no such port, or no address that reaches it.
std::string AddressOf(const Instance& instance, size_t index) {
  const std::vector<BoundPort> ports = BoundPorts(instance);
  if (index >= ports.size()) return "";
  if (ports[index].host) {
    return absl::StrCat(instance.agent->hostname, ":", *ports[index].host);
  }
  const std::vector<std::string>& ips = instance.tasks.front().ip_addresses;
  return ips.empty() ? "" : absl::StrCat(ips[0], ":", ports[index].container);
}

void AppendLine(const RunSpec& app, absl::string_view port,
                std::vector<std::string> addresses, std::string& text) {
  std::ranges::sort(addresses);
  absl::StrAppend(&text, UnderscoredId(app.id), "\t", port, "\t");
  for (const std::string& address : addresses) {
    if (!address.empty()) absl::StrAppend(&text, address, "\t");
  }
  text += '\n';
}

}  // namespace

Instances InstancesOf(const State& state, absl::string_view id) {
  Instances instances;
  if (const Workload* workload = state.FindWorkload(id)) {
    for (const auto& [instance_id, instance] : workload->instances.all()) {
      instances.push_back(&instance);
    }
  }
  return instances;
}

void TaskCounts::Add(const Instance& instance) {
  const Condition condition = ShownCondition(instance, instance.condition());
  if (condition == Condition::kStaging || condition == Condition::kStarting) {
    ++staged;
  } else if (condition == Condition::kRunning) {
    ++running;
    if (const std::optional<bool> is_healthy = instance.healthy()) {
      ++(*is_healthy ? healthy : unhealthy);
    }
  }
}

TaskCounts CountTasks(const Instances& instances) {
  TaskCounts counts;
  for (const Instance* instance : instances) counts.Add(*instance);
  return counts;
}

void WriteEmbeddedTask(const Instance* instance, ObjectWriter& out) {
  WriteTaskWith(*instance, {}, out);
}

void WriteTask(const Instance* instance, ObjectWriter& out) {
  WriteTaskWith(*instance, ServicePorts(*instance->spec), out);
}

void PutIpAddresses(const Task& task, ObjectWriter& out) {
  out.PutEach("ipAddresses", task.ip_addresses,
              [](const std::string& ip, ObjectWriter& item) {
                item.Put("ipAddress", ip);
                item.Put("protocol",
                         NameOf(absl::StrContains(ip, ':'), kIpProtocolNames));
              });
}

answers::List<answers::LocalVolume> LocalVolumesOf(
    const RunSpec& spec, const std::string& instance_id,
    const VolumeIds* adopted) {
  answers::List<answers::LocalVolume> volumes;
  for (const VolumeSpec* volume : PersistentVolumesOf(spec)) {
    const std::string id = VolumeId(instance_id, *volume, adopted);
    answers::LocalVolume& item = *volumes.Add();
    item.set_run_spec_id(spec.id);
    item.set_persistence_id(id);
    item.set_container_path(spec.app() ? volume->container_path : volume->name);
    item.set_uuid(id.substr(id.rfind('#') + 1));
  }
  return volumes;
}

void PutLocalVolumes(const RunSpec& spec, const std::string& instance_id,
                     ObjectWriter& out, const VolumeIds* adopted) {
  json::JsonWriter& writer = out.Key("localVolumes").StartArray();
  for (const auto& volume : LocalVolumesOf(spec, instance_id, adopted))
    api::WriteAnswer(volume, writer);
  writer.EndArray();
}

answers::TaskFailure LastFailureOf(const Workload& workload) {
  const TaskFailure& failure = *workload.last_failure;
  answers::TaskFailure out;
  out.set_app_id(workload.id);
  out.set_task_id(failure.task_id);
  out.set_host(failure.host);
  out.set_agent_id(failure.agent_id);
  out.set_state(std::string(TaskStateName(failure.condition)));
  out.set_message(failure.message);
  out.set_timestamp(FormatTimestamp(failure.time));
  out.set_version(FormatTimestamp(failure.version));
  return out;
}

void PutReadinessResults(const Instances& instances, ObjectWriter& out) {
  Instances checked = instances;
  std::erase_if(checked, [](const Instance* instance) {
    const App* app = instance->spec->app();
    return !instance->readiness || !app || app->readiness_checks.empty();
  });
  out.PutEach("readinessCheckResults", checked,
              [](const Instance* instance, ObjectWriter& item) {
                const ReadinessResult& result = *instance->readiness;
                item.Put("name",
                         instance->spec->app()->readiness_checks[0].name);
                item.Put("taskId", instance->tasks.front().id);
                item.Put("ready", result.ready);
                if (result.status == 0) return;
                item.Object("lastResponse")
                    .Put("status", result.status)
                    .Put("contentType", result.content_type)
                    .Put("body", result.body);
              });
}

std::string EndpointLines(const State& state,
                          const std::vector<RunSpecPtr>& apps) {
  std::string text;
  for (const RunSpecPtr& app : apps) {
    Instances running = InstancesOf(state, app->id);
    std::erase_if(running, [](const Instance* instance) {
      return instance->condition() != Condition::kRunning;
    });
    const std::vector<int> ports = ServicePorts(*app);
    for (size_t i = 0; i < std::max<size_t>(ports.size(), 1); ++i) {
      std::vector<std::string> addresses;
      for (const Instance* instance : running) {
        addresses.push_back(ports.empty() ? instance->agent->hostname
                                          : AddressOf(*instance, i));
      }
      AppendLine(*app, ports.empty() ? " " : absl::StrCat(ports[i]),
                 std::move(addresses), text);
    }
  }
  return text;
}

}  // namespace quorate::marathon
