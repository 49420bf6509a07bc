#include "core/marathon/views/tasks.h"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/framework_host/framework_host.h"
#include "core/http/url.h"
#include "core/marathon/certificates/issuer.h"
#include "core/marathon/engine/deployments/name_servers.h"
#include "core/marathon/engine/floating_address.h"
#include "core/marathon/http/balancer_reports.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/json/field.h"
#include "core/marathon/requests/group_edits.h"
#include "core/marathon/spec/id.h"
#include "core/marathon/tasks/ids.h"
#include "core/marathon/views/services.h"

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
      const auto admit = [&](const Change& change) {
        return Admit(
                   call_, [&](const EditContext&) { return change; }, intent)
            .status();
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

std::vector<RunSpecPtr> PublishedApps(const Call& call) {
  const State& state = call.state();
  std::vector<RunSpecPtr> apps;
  const auto add = [&](const Workload& workload) {
    if (!call.caller.May(rights::Right::kMonitor, workload.id)) return;
    if (RunSpecPtr spec = PublishedDefinition(state, workload))
      apps.push_back(std::move(spec));
  };
  const std::vector<std::string> ids = call.query.All("id");
  if (ids.empty()) {
    for (const auto& [id, workload] : state.workloads) add(workload);
  }
  for (const std::string& id : std::set(ids.begin(), ids.end())) {
    if (const Workload* workload = state.FindWorkload(id)) add(*workload);
  }
  return apps;
}

absl::Status NoteNameServer(const Call& call) {
  const std::optional<std::string> name = call.query.Last("nameServer");
  if (!name) return absl::OkStatus();
  int64_t passed = 0;
  if (name->size() > NameServers::kMaxNameBytes ||
      !absl::SimpleAtoi(call.query.Last("barrier").value_or(""), &passed)) {
    return absl::InvalidArgumentError(
        "'nameServer' may have at most 260 bytes, and needs a number in "
        "'barrier'");
  }
  // One team's server must not delay the deployments of the others.
  if (call.caller.May(rights::Right::kMonitor, kRootId)) {
    call.engine.name_servers().OnReport(*name, passed);
    // A server that other hosts can ask ends its name with @ADDRESS.
    const std::string address = name->substr(name->rfind('@') + 1);
    if (http::IsIpv4Address(address)) call.name_servers.NoteNameServer(address);
  }
  return absl::OkStatus();
}

// A load balancer that starts later must also try an unproven service.
void AskForProbes(const Call& call, const RunSpec& app, ObjectWriter& out) {
  const Workload* workload = call.state().FindWorkload(app.id);
  if (workload != nullptr && workload->deployment_id.empty() &&
      workload->service_record.unproven)
    out.Put("deploying", app.version);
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

http::Response ListServices(const Call& call) {
  if (const absl::Status noted = NoteNameServer(call); !noted.ok()) {
    return MessageResponse(400, noted.message());
  }
  const std::vector<RunSpecPtr> apps = PublishedApps(call);
  const bool with_instances = call.query.Last("embed") == "instances";
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("frameworkName", call.engine.options().framework_name);
    out.Put("barrier", call.engine.name_servers().latest_barrier());
    if (call.issuer) out.PutIfSet("certificates", call.issuer->digest());
    if (const std::string& ip = call.engine.floating_address(); !ip.empty()) {
      out.Put("floatingAddress", ip);
      // A load balancer takes part once it finds itself among the peers.
      out.Put("floatingPeers", call.engine.floating().is_withheld()
                                   ? std::vector<std::string>()
                                   : call.balancers.Addresses());
    }
    out.Put("marathonIp", call.shell.options().advertise.ip);
    if (const io::Endpoint& master = call.engine.master_endpoint();
        !master.ip.empty()) {
      out.Put("master", master.ToString());
    }
    if (with_instances) out.Put("agents", call.engine.GetAgentAddresses());
    if (with_instances) out.Put("servers", call.engine.ServerAddresses());
    out.PutEach("services", apps,
                [&](const RunSpecPtr& app, ObjectWriter& item) {
                  WriteService(call.state(), *app, item);
                  AskForProbes(call, *app, item);
                  if (!with_instances) return;
                  PutServiceInstances(call.state(), *app, item);
                });
  });
}

}  // namespace quorate::marathon::handlers
