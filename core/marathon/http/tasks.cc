#include "core/marathon/views/tasks.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/json/field.h"
#include "core/marathon/requests/group_edits.h"
#include "core/marathon/spec/id.h"

namespace quorate::marathon::handlers {
namespace {

bool WantsText(const Call& call) {
  const std::string accept =
      call.request.headers.GetJoined("Accept").value_or("");
  return absl::StrContains(accept, "text/plain") &&
         !absl::StrContains(accept, "application/json");
}

http::Response TaskList(const Instances& instances) {
  return ObjectResponse(
      [&](ObjectWriter& out) { out.PutEach("tasks", instances, WriteTask); });
}

bool HasStatus(const Instance& instance,
               const std::vector<std::string>& statuses) {
  TaskCounts counts;
  counts.Add(instance);
  for (const std::string& status : statuses) {
    if ((counts.running > 0 && absl::EqualsIgnoreCase(status, "running")) ||
        (counts.staged > 0 && absl::EqualsIgnoreCase(status, "staging"))) {
      return true;
    }
  }
  return statuses.empty();
}

http::Response TasksOf(const Call& call, const std::vector<RunSpecPtr>& apps) {
  if (WantsText(call)) {
    return http::Response::Text(200, EndpointLines(call.state(), apps));
  }
  const std::vector<std::string> statuses = call.query.All("status");
  Instances instances;
  for (const RunSpecPtr& app : apps) {
    for (const Instance* instance : InstancesOf(call.state(), app->id)) {
      if (HasStatus(*instance, statuses)) instances.push_back(instance);
    }
  }
  return TaskList(instances);
}

// `response` is rendered before the kill, which invalidates the instances.
http::Response Kill(const Call& call, const Instances& instances,
                    http::Response response) {
  if (!call.query.Flag("scale")) {
    call.engine.Kill(instances);
    return response;
  }
  if (call.query.Flag("wipe")) {
    return MessageResponse(400,
                           "You cannot use scale and wipe at the same time.");
  }
  return Acknowledge(
      call, call.engine.KillAndScale(instances, call.query.Flag("force")));
}

}  // namespace

http::Response ListTasks(const Call& call) {
  return TasksOf(call, AppsBelow(call, kRootId));
}

http::Response ListAppTasks(const Call& call) {
  if (absl::EndsWith(call.id, "/*")) {
    const std::string group(ParentId(call.id));
    if (call.catalog().FindGroup(group) == nullptr) {
      return ErrorResponse(GroupNotFound(group));
    }
    return TasksOf(call, AppsBelow(call, group));
  }
  const absl::StatusOr<RunSpecPtr> app = FindApp(call);
  if (!app.ok()) return ErrorResponse(app.status());
  return TasksOf(call, {*app});
}

http::Response KillTasks(const Call& call) {
  Problems problems;
  std::vector<std::string> ids;
  Field(call.body, problems)["ids"].Required().Read(ids);
  if (!problems.empty())
    return ErrorResponse(problems.ToStatus("Invalid JSON"));
  std::map<std::string, const Instance*> by_id;
  for (const std::string& id : ids) {
    const Instance* instance = call.state().FindByTask(id);
    if (instance == nullptr) {
      return MessageResponse(
          400, absl::StrCat("Task '", id, "' does not exist; none was killed"));
    }
    by_id[instance->id] = instance;
  }
  Instances instances;
  for (const auto& [id, instance] : by_id) instances.push_back(instance);
  return Kill(call, instances, TaskList(instances));
}

http::Response KillAppTasks(const Call& call) {
  if (const auto app = FindApp(call); !app.ok()) {
    return ErrorResponse(app.status());
  }
  Instances instances = InstancesOf(call.state(), call.id);
  const std::string host = call.query.Last("host").value_or("*");
  std::erase_if(instances, [&](const Instance* instance) {
    return host != "*" && instance->agent->hostname != host;
  });
  return Kill(call, instances, TaskList(instances));
}

http::Response KillAppTask(const Call& call) {
  if (const auto app = FindApp(call); !app.ok()) {
    return ErrorResponse(app.status());
  }
  const Instance* instance = call.state().FindByTask(call.name);
  if (instance == nullptr || instance->spec->id != call.id) {
    return MessageResponse(
        404, absl::StrCat("Task '", call.name, "' does not exist"));
  }
  return Kill(call, {instance}, ObjectResponse([&](ObjectWriter& out) {
                ObjectWriter task = out.Object("task");
                WriteTask(instance, task);
              }));
}

}  // namespace quorate::marathon::handlers
