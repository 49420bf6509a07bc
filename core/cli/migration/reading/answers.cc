#include "core/cli/migration/reading/answers.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/large_json.h"
#include "core/cli/migration/definitions.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/wire/names.h"
#include "io/status_macros.h"

namespace quorate::migration::answers {
namespace {

using json::Value;

constexpr int kMaxGroupDepth = 100;

// `id` is a string that the record must have, or null.
absl::Status Append(absl::StatusOr<Value> record, const char* id,
                    Export::Records& records) {
  if (!record.ok()) return record.status();
  if (!record->is_object() || (id != nullptr && !(*record)[id].is_string())) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the answer has an item without its ", id ? id : "fields"));
  }
  records.push_back(*std::move(record));
  return absl::OkStatus();
}

json::OnItem Into(Export::Records& records, const char* id) {
  return [&records, id](absl::string_view text) {
    return Append(json::Parse(text), id, records);
  };
}

absl::Status ReadList(absl::string_view object, const char* key,
                      json::OnItem on_item) {
  return json::ReadObject(object, {{key, std::move(on_item)}}, /*required=*/key)
      .status();
}

// For the JSON of a protobuf, which omits an empty list.
absl::Status ReadListIfAny(absl::string_view object, const char* key,
                           json::OnItem on_item) {
  return json::ReadObject(object, {{key, std::move(on_item)}}).status();
}

absl::Status AddFramework(absl::string_view text, Export& out) {
  return Append(
      json::ReadObject(text,
                       {{"tasks", Into(out.tasks, "id")},
                        {"unreachable_tasks", Into(out.tasks, "id")},
                        {"executors", Into(out.executors, "executor_id")},
                        {"completed_tasks", nullptr},
                        {"offers", nullptr}},
                       /*required=*/"tasks"),
      "id", out.frameworks);
}

// Before Mesos 1.9, a guarantee was also a limit.
Value ConfigOfQuotaInfo(const client::QuotaInfo& info) {
  Value::Object amounts;
  for (const client::NamedScalar& resource : info.guarantee) {
    amounts.emplace(resource.name, resource.scalar);
  }
  return Value(Value::Object{{"role", Value(info.role)},
                             {"guarantees", Value(amounts)},
                             {"limits", Value(amounts)}});
}

// Older Marathons show a suspended resident instance as if it were starting: a
// pod's as pending, and an app's as a task that stages since no time.
bool IsOnlyReserved(const client::AppTask& task) {
  return !task.volumes.empty() && task.state == "TASK_STAGING" &&
         task.staged_at.empty();
}

bool IsOnlyReserved(const client::PodInstance& instance) {
  return !instance.volumes.empty() && instance.status == "PENDING";
}

absl::Status AddGroup(absl::string_view text, int depth, Export& out) {
  if (depth > kMaxGroupDepth) {
    return absl::InvalidArgumentError("the groups are nested too deeply");
  }
  std::vector<absl::string_view> children;
  const auto defer = [&children](absl::string_view child) {
    children.push_back(child);
    return absl::OkStatus();
  };
  // A group embeds the status of a pod, which holds its definition.
  const auto add_pod = [&out](absl::string_view status) {
    absl::StatusOr<Value> pod = json::Parse(status);
    if (pod.ok() && (*pod)["spec"].is_object()) pod = Value((*pod)["spec"]);
    return Append(std::move(pod), "id", out.pods);
  };
  RETURN_IF_ERROR(Append(json::ReadObject(text, {{"apps", Into(out.apps, "id")},
                                                 {"pods", add_pod},
                                                 {"groups", defer}}),
                         "id", out.groups));
  for (const absl::string_view child : children) {
    RETURN_IF_ERROR(AddGroup(child, depth + 1, out));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status AddState(absl::string_view body, Export& out) {
  const auto add = [&](absl::string_view text) {
    return AddFramework(text, out);
  };
  ASSIGN_OR_RETURN(Value cluster,
                   json::ReadObject(body,
                                    {{"frameworks", add},
                                     {"orphan_tasks", Into(out.tasks, "id")},
                                     {"completed_frameworks", nullptr},
                                     {"slaves", nullptr},
                                     {"recovered_slaves", nullptr}},
                                    /*required=*/"frameworks"));
  if (!client::As<client::MasterState>(cluster).activated_agents) {
    return absl::InvalidArgumentError("the answer is not a master's state");
  }
  out.cluster = std::move(cluster);
  return absl::OkStatus();
}

absl::Status AddAgents(absl::string_view body, Export& out) {
  return json::ReadObject(
             body,
             {{"slaves", Into(out.agents, "id")},
              {"recovered_slaves", Into(out.recovered_agents, "id")}},
             /*required=*/"slaves")
      .status();
}

absl::Status AddRoles(absl::string_view body, Export& out) {
  return ReadList(body, "roles", Into(out.roles, "name"));
}

absl::Status AddWeights(absl::string_view body, Export& out) {
  return json::ReadItems(body, Into(out.weights, "role"));
}

absl::Status AddQuotas(absl::string_view body, Export& out) {
  Export::Records infos;
  RETURN_IF_ERROR(json::ReadObject(body, {{"configs", Into(out.quotas, "role")},
                                          {"infos", Into(infos, "role")}})
                      .status());
  if (!out.quotas.empty()) return absl::OkStatus();
  for (const Value& record : infos) {
    client::QuotaInfo info;
    const std::string problem = client::ReadInto(record, info);
    if (!problem.empty()) return client::NotUnderstood("a quota", problem);
    out.quotas.push_back(ConfigOfQuotaInfo(info));
  }
  return absl::OkStatus();
}

absl::Status AddSchedule(absl::string_view body, Export& out) {
  return ReadListIfAny(body, "windows", Into(out.windows, nullptr));
}

absl::Status AddDownMachines(absl::string_view body, Export& out) {
  return ReadListIfAny(body, "down_machines", Into(out.down_machines, nullptr));
}

absl::Status AddInfo(absl::string_view body, Export& out) {
  absl::StatusOr<Value> info = json::Parse(body);
  if (!info.ok() || !(*info)["marathon_config"].is_object()) {
    return absl::InvalidArgumentError("the answer is not Marathon's");
  }
  out.marathon = *std::move(info);
  return absl::OkStatus();
}

absl::Status AddPlugins(absl::string_view body, Export& out) {
  return ReadList(body, "plugins", Into(out.plugins, "id"));
}

absl::Status AddGroups(absl::string_view body, Export& out) {
  return AddGroup(body, 0, out);
}

absl::Status AddInstances(absl::string_view body, Export& out) {
  return ReadList(body, "tasks", [&out](absl::string_view text) {
    absl::StatusOr<Value> task = json::Parse(text);
    if (task.ok() && IsOnlyReserved(client::As<client::AppTask>(*task)))
      task = With(*task, "state", {});
    return Append(std::move(task), "appId", out.instances);
  });
}

absl::Status AddPodInstances(absl::string_view body, Export& out) {
  return json::ReadItems(body, [&](absl::string_view text) {
    Export::Records instances;
    ASSIGN_OR_RETURN(
        const Value pod,
        json::ReadObject(text, {{"instances", Into(instances, nullptr)}}));
    for (Value& instance : instances) {
      if (IsOnlyReserved(client::As<client::PodInstance>(instance))) {
        instance = With(instance, "status", Value(std::string("TERMINAL")));
      }
      RETURN_IF_ERROR(Append(With(instance, "podId", pod["id"]), "podId",
                             out.pod_instances));
    }
    return absl::OkStatus();
  });
}

absl::Status AddDeployments(absl::string_view body, Export& out) {
  return json::ReadItems(body, Into(out.deployments, "id"));
}

absl::Status AddIdleResidents(absl::string_view body, Export& out) {
  Export::Records reservations;
  RETURN_IF_ERROR(ReadList(body, "reservations", Into(reservations, "appId")));
  Value::Array released;
  for (const Value& record : reservations) {
    const auto each = client::Decode<quorate::answers::Reservation>(record);
    RETURN_IF_ERROR(each.status());
    if (IsReleased(*each)) released.emplace_back(each->instance_id());
    if (each->in_use() || IsReleased(*each)) continue;
    out.instances.push_back(With(record, "id", Value(each->instance_id())));
  }
  if (!released.empty())
    out.marathon = With(out.marathon, "released", Value(std::move(released)));
  return absl::OkStatus();
}

absl::Status AddJobs(absl::string_view body, Export& out) {
  return json::ReadItems(body, [&out](absl::string_view text) {
    const absl::StatusOr<Value> job = json::Parse(text);
    // The job of a project follows from its service, which is exported.
    if (job.ok() && !wire::ServiceOfJob((*job)["name"].AsString()).empty())
      return absl::OkStatus();
    return Append(job, "name", out.jobs);
  });
}

}  // namespace quorate::migration::answers
