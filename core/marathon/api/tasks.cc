#include "core/marathon/http/views/tasks.h"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/json/field.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/planning/tasks/ids.h"
#include "io/status_macros.h"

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

// The instances that a request wants killed. With wipe=true, they include
// resident instances that do not run, shown as their last task.
class Targets {
 public:
  explicit Targets(const Call& call)
      : call_(call), wipe_(call.query.Flag("wipe")) {}

  // Null if there is no such task.
  const Instance* Find(const std::string& task_id) {
    const State& state = call_.state();
    if (const Instance* instance = state.FindByTask(task_id)) return instance;
    const std::optional<TaskIdParts> parts = ParseTaskId(task_id);
    if (!wipe_ || !parts) return nullptr;
    const auto it = state.reservations.find(parts->instance_id);
    if (it == state.reservations.end() || LastTaskIdOf(it->second) != task_id ||
        it->second.goal == Reservation::Goal::kRelease) {
      return nullptr;
    }
    const Reservation& reservation = it->second;
    const RunSpecPtr spec = call_.catalog().FindSpec(reservation.spec_id);
    if (!spec || !spec->app()) return nullptr;
    return &stopped_.emplace_back(
        Instance{.id = reservation.id,
                 .spec = spec,
                 .agent = reservation.agent,
                 .staged_at = reservation.created_at,
                 .tasks = {{.id = task_id, .condition = Condition::kKilled}}});
  }

  Instances AllOf(const std::string& app_id) {
    Instances instances = InstancesOf(call_.state(), app_id);
    for (const Reservation* each : call_.state().ReservationsOf(app_id)) {
      const Instance* instance = Find(LastTaskIdOf(*each));
      if (instance && IsStopped(instance)) instances.push_back(instance);
    }
    return instances;
  }

  // `response` is rendered before the kill, which invalidates the instances.
  http::Response Kill(Instances instances, http::Response response) const {
    Engine& engine = call_.engine;
    if (call_.query.Flag("scale")) {
      if (wipe_)
        return MessageResponse(
            400, "You cannot use scale and wipe at the same time.");
      const Intent intent = IntentOf(call_);
      const auto admit = [&](const Change& change) -> absl::StatusOr<Change> {
        const auto edit = [&](const EditContext&) { return change; };
        ASSIGN_OR_RETURN(Admitted admitted, Admit(call_, edit, intent));
        return std::move(admitted.change);
      };
      return Acknowledge(
          call_, engine.KillAndScale(instances, intent.force == true, admit));
    }
    if (wipe_) {
      std::vector<std::string> ids;
      for (const Instance* instance : instances) ids.push_back(instance->id);
      engine.Wipe(ids);
    }
    std::erase_if(instances, IsStopped);
    engine.Kill(instances);
    return response;
  }

 private:
  static bool IsStopped(const Instance* instance) {
    return IsTerminal(instance->condition());
  }

  const Call& call_;
  const bool wipe_;
  std::deque<Instance> stopped_;
};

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
  Targets targets(call);
  std::map<std::string, const Instance*> by_id;
  for (const std::string& id : ids) {
    const std::optional<TaskIdParts> parts = ParseTaskId(id);
    const absl::Status allowed =
        parts ? Affect(call, parts->spec_id) : absl::OkStatus();
    if (!allowed.ok()) return ErrorResponse(allowed);
    const Instance* instance = parts ? targets.Find(id) : nullptr;
    if (instance == nullptr) {
      return MessageResponse(
          400, absl::StrCat("Task '", id, "' does not exist; none was killed"));
    }
    by_id[instance->id] = instance;
  }
  Instances instances;
  for (const auto& [id, instance] : by_id) instances.push_back(instance);
  return targets.Kill(instances, TaskList(instances));
}

http::Response KillAppTasks(const Call& call) {
  if (const auto app = FindApp(call); !app.ok()) {
    return ErrorResponse(app.status());
  }
  Targets targets(call);
  Instances instances = targets.AllOf(call.id);
  const std::string host = call.query.Last("host").value_or("*");
  std::erase_if(instances, [&](const Instance* instance) {
    return host != "*" && !instance->agent->IsCalled(host);
  });
  return targets.Kill(instances, TaskList(instances));
}

http::Response KillAppTask(const Call& call) {
  if (const auto app = FindApp(call); !app.ok()) {
    return ErrorResponse(app.status());
  }
  Targets targets(call);
  const Instance* instance = targets.Find(call.name);
  if (instance == nullptr || instance->spec->id != call.id) {
    return MessageResponse(
        404, absl::StrCat("Task '", call.name, "' does not exist"));
  }
  return targets.Kill({instance}, ObjectResponse([&](ObjectWriter& out) {
                        ObjectWriter task = out.Object("task");
                        WriteTask(instance, task);
                      }));
}

}  // namespace quorate::marathon::handlers
