#include "core/cli/migration/importing/plan.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/facts.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/cli/migration/file/records.h"
#include "core/cli/migration/rehearsal.h"
#include "core/cli/migration/residents.h"
#include "core/definitions/json/read.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/maintenance.h"
#include "core/protocol/client/tasks.h"

namespace quorate::migration {
namespace {

using json::Value;
using Outcome = ImportStep::Outcome;
using Server = ImportStep::Server;
using Index = std::map<absl::string_view, const Value*>;

Index IndexBy(const Export::Records& records, const char* key) {
  Index index;
  for (const Value& record : records) index[record[key].AsString()] = &record;
  return index;
}

http::Request RequestWith(const char* method, std::string target,
                          const Value& body) {
  return {.method = method,
          .target = std::move(target),
          .body = json::ToText(body)};
}

Value AppToPost(const Export& source, const Value& app) {
  return With(PortableApp(source, app), "instances", Value(int64_t{0}));
}

Value PodToPost(const Export& source, const Value& pod) {
  return With(PortablePod(source, pod), "scaling",
              Value(Value::Object{{"kind", Value(std::string("fixed"))},
                                  {"instances", Value(int64_t{0})}}));
}

std::set<std::string> DependenciesOf(const Value& group) {
  const auto ids = client::As<client::Group>(group).dependencies;
  return {ids.begin(), ids.end()};
}

bool SameSpec(const Value& a, const Value& b, bool is_pod) {
  marathon::Problems ignored;
  const auto read = is_pod ? marathon::ReadPod : marathon::ReadApp;
  return !marathon::ConfigDiffers(read({a, ignored}, {}),
                                  read({b, ignored}, {}));
}

// Maps the id of each persistent volume to whether a task uses it.
std::map<std::string, bool> VolumesOfInstances(const Export& source) {
  std::map<std::string, bool> volumes;
  for (const auto& task : client::AllAs<client::AppTask>(source.instances)) {
    for (const client::LocalVolume& volume : task.volumes)
      volumes[volume.id] |= client::MayBeLive(task.state);
  }
  for (const auto& pod :
       client::AllAs<client::PodInstance>(source.pod_instances)) {
    for (const client::LocalVolume& volume : pod.volumes)
      volumes[volume.id] |= pod.may_be_live();
  }
  return volumes;
}

std::string MachineName(const client::Machine& machine) {
  return machine.hostname.empty() ? machine.ip : machine.hostname;
}

bool SameFramework(const Value& a, const Value& b) {
  const std::string id = client::As<Source>(a).framework_id;
  return !id.empty() && id == client::As<Source>(b).framework_id;
}

class Planner {
 public:
  Planner(const Export& file, const Export& cluster)
      : file_(file),
        cluster_(cluster),
        rehearsal_(RulesOf(cluster.marathon), cluster.time) {}

  void Weights();
  void Groups();
  void Specs(bool pods);
  void EnforcedRoles();
  void Residents();
  void NamedVolumes();
  void Jobs();
  void Quotas();
  void Maintenance();

  std::vector<ImportStep> Take() { return std::move(steps_); }

 private:
  void Add(const char* kind, absl::string_view name, Server server,
           http::Request request, const absl::Status& expected = {}) {
    steps_.push_back({kind, std::string(name),
                      expected.ok() ? Outcome::kCreated : Outcome::kRefused,
                      std::string(expected.message()), server,
                      std::move(request)});
  }
  void Keep(const char* kind, absl::string_view name, bool same = true) {
    steps_.push_back({kind, std::string(name), Outcome::kKept,
                      same ? "" : "it differs from the file"});
  }
  void Skip(const char* kind, absl::string_view name, std::string reason) {
    steps_.push_back(
        {kind, std::string(name), Outcome::kSkipped, std::move(reason)});
  }

  const Export& file_;
  const Export& cluster_;
  Rehearsal rehearsal_;
  std::vector<ImportStep> steps_;
};

void Planner::Weights() {
  const Index present = IndexBy(cluster_.weights, "role");
  for (const Value& weight : file_.weights) {
    const auto [role, value] = client::As<client::Weight>(weight);
    if (const auto it = present.find(role); it != present.end()) {
      Keep("weight", role,
           client::As<client::Weight>(*it->second).weight == value);
    } else if (value != 1) {
      Add("weight", role, Server::kMaster,
          RequestWith("PUT", "/weights", Value(Value::Array{weight})));
    }
  }
}

void Planner::Groups() {
  const Index present = IndexBy(cluster_.groups, "id");
  for (const Value* group : GroupsToCreate(file_)) {
    const absl::string_view id = IdOf(*group);
    const Value body = PortableGroup(*group);
    const absl::Status expected = rehearsal_.AddGroup(body);
    if (const auto it = present.find(id); it != present.end()) {
      Keep("group", id, DependenciesOf(*it->second) == DependenciesOf(body));
    } else {
      Add("group", id, Server::kMarathon,
          RequestWith("POST", "/v2/groups", body), expected);
    }
  }
}

void Planner::Specs(bool pods) {
  const char* kind = pods ? "pod" : "app";
  const auto to_post = pods ? PodToPost : AppToPost;
  const Index present = IndexBy(pods ? cluster_.pods : cluster_.apps, "id");
  for (const Value& spec : pods ? file_.pods : file_.apps) {
    const absl::string_view id = IdOf(spec);
    const Value body = to_post(file_, spec);
    const absl::Status expected =
        pods ? rehearsal_.AddPod(body) : rehearsal_.AddApp(body);
    if (const auto it = present.find(id); it != present.end()) {
      Keep(kind, id, SameSpec(body, to_post(cluster_, *it->second), pods));
    } else {
      for (const Value& upload : file_.uploads) {
        if (upload["appId"].AsString() != id) continue;
        Add("file", absl::StrCat(id, ":", upload["containerPath"].AsString()),
            Server::kMarathon,
            {.method = "POST",
             .target = "/v2/quorate/files" + client::IdPath(id),
             .body = std::string(upload["archive"].AsString())});
      }
      Add(kind, id, Server::kMarathon,
          RequestWith("POST", pods ? "/v2/pods" : "/v2/apps", body), expected);
    }
  }
}

void Planner::EnforcedRoles() {
  const Index present = IndexBy(cluster_.groups, "id");
  for (const Value* group : GroupsToCreate(file_)) {
    if (!client::As<client::Group>(*group).enforce_role) continue;
    const absl::string_view id = IdOf(*group);
    const auto it = present.find(id);
    if (it != present.end() &&
        client::As<client::Group>(*it->second).enforce_role) {
      Keep("enforced role", id);
    } else {
      Add("enforced role", id, Server::kMarathon,
          RequestWith("PATCH", "/v2/groups" + client::IdPath(id),
                      With({}, "enforceRole", Value(true))));
    }
  }
}

// With these records, an app that is scaled up too early waits for its volumes
// instead of starting with empty ones.
void Planner::Residents() {
  const auto exported = VolumesOfInstances(file_);
  const auto source = client::As<Source>(file_.marathon);
  const auto present = VolumesOfInstances(cluster_);
  Index specs = IndexBy(cluster_.apps, "id");
  specs.merge(IndexBy(cluster_.pods, "id"));
  const auto has_app = [&](const std::string& id) {
    return specs.contains(id) || rehearsal_.catalog().FindSpec(id);
  };
  for (const Value& record : file_.agents) {
    const auto agent = client::As<client::Agent>(record);
    if (agent.reserved.empty()) continue;
    const std::string& host = agent.hostname;
    const absl::StatusOr<Resources> total = TotalResourcesOf(record);
    if (!total.ok()) {
      Skip("agent", host, std::string(total.status().message()));
      continue;
    }
    for (const Resident& resident : ResidentsOf(*total)) {
      if (resident.framework_id != source.framework_id ||
          std::ranges::count(source.released, resident.id) > 0) {
        continue;
      }
      Resources::Protos protos;
      resident.resources.ToProto(&protos);
      bool has_volume = false, is_present = false, runs = false;
      for (const mesos::v1::Resource& resource : protos) {
        const std::string& id = resource.disk().persistence().id();
        has_volume |= !id.empty();
        is_present |= present.contains(id);
        runs |= exported.contains(id) && exported.at(id);
      }
      if (is_present) {
        Keep("resident instance", resident.id);
      } else if (!has_volume || !has_app(resident.app_id)) {
        Skip("resident instance", resident.id,
             has_volume ? "its app is missing or refused" : "it has no volume");
      } else {
        Add("resident instance", resident.id, Server::kMarathon,
            AdoptionRequest(resident, {.host = host, .spare = !runs}));
      }
    }
  }
}

void Planner::NamedVolumes() {
  const auto exported = client::As<MarathonFacts>(file_.marathon).named_volumes;
  const auto present =
      client::As<MarathonFacts>(cluster_.marathon).named_volumes;
  for (const VolumeFacts& volume : exported) {
    if (std::ranges::count(present, volume.name, &VolumeFacts::name) > 0) {
      Keep("named volume", volume.name);
    } else if (cluster_.marathon.is_null()) {
      Skip("named volume", volume.name, "this cluster has no Marathon");
    } else {
      Add("named volume", volume.name, Server::kMarathon,
          RequestWith(
              "POST",
              absl::StrCat(
                  "/v2/quorate/named-volumes", client::IdPath(volume.name),
                  "::expect?agentId=", http::PercentEncode(volume.agent_id),
                  "&host=", http::PercentEncode(volume.host),
                  "&copy=", http::PercentEncode(volume.copy_id)),
              Value(Value::Object{})));
    }
  }
}

void Planner::Jobs() {
  const Index present = IndexBy(cluster_.jobs, "name");
  for (const Value* job : JobsParentsFirst(file_)) {
    const auto decoded = client::As<client::Job>(*job);
    const std::string& name = decoded.name;
    const Value body = With(PortableJob(*job), "disabled", Value(true));
    const absl::Status expected = rehearsal_.AddJob(body).status();
    if (present.contains(name)) {
      Keep("job", name);
    } else {
      Add("job", name, Server::kChronos,
          RequestWith("POST", "/v1/scheduler" + decoded.Route(), body),
          expected);
    }
  }
}

void Planner::Quotas() {
  const Index present = IndexBy(cluster_.quotas, "role");
  // The order of names puts a role before its children.
  for (const auto& [role, quota] : IndexBy(file_.quotas, "role")) {
    if (const auto it = present.find(role); it != present.end()) {
      const auto same = [&, quota = quota](const char* key) {
        return json::ToText(Value((*it->second)[key].members())) ==
               json::ToText(Value((*quota)[key].members()));
      };
      Keep("quota", role, same("guarantees") && same("limits"));
      continue;
    }
    // The old cluster may have held a quota that exceeds its size, too.
    const Value update(
        Value::Object{{"force", Value(true)},
                      {"quota_configs", Value(Value::Array{*quota})}});
    Add("quota", role, Server::kMaster,
        RequestWith("POST", "/api/v1",
                    With(With({}, "type", Value(std::string("UPDATE_QUOTA"))),
                         "update_quota", update)));
  }
}

// A schedule is posted as a whole, so this is a single step.
void Planner::Maintenance() {
  std::set<std::string> scheduled;
  for (const auto& window : client::AllAs<client::Window>(cluster_.windows)) {
    for (const client::Machine& machine : window.machines) {
      scheduled.insert(MachineName(machine));
    }
  }
  Value::Array windows = cluster_.windows;
  std::vector<std::string> added;
  for (const auto& window : client::AllAs<client::Window>(file_.windows)) {
    const double start = static_cast<double>(window.start_ns) / 1e9;
    std::vector<client::Machine> machines;
    for (const client::Machine& machine : window.machines) {
      const std::string name = MachineName(machine);
      if (scheduled.contains(name)) {
        Keep("maintenance", name);
      } else if (start <= cluster_.time) {
        // It may have been made for the move, and would drain the agent again.
        Skip("maintenance", name, "its window has begun or is over");
      } else {
        machines.push_back(machine);
        added.push_back(name);
      }
    }
    if (machines.empty()) continue;
    windows.push_back(window.For(machines));
  }
  if (added.empty()) return;
  Add("maintenance", absl::StrJoin(added, ","), Server::kMaster,
      RequestWith("POST", "/maintenance/schedule",
                  With({}, "windows", Value(std::move(windows)))));
}

}  // namespace

absl::StatusOr<std::vector<ImportStep>> PlanImport(const Export& file,
                                                   const Export& cluster,
                                                   Phase phase) {
  if (SameFramework(file.marathon, cluster.marathon) ||
      SameFramework(file.chronos, cluster.chronos)) {
    return absl::FailedPreconditionError(
        "this is the cluster that the file was exported from; name the new one "
        "with --master, --marathon and --chronos");
  }
  Planner planner(file, cluster);
  if (phase == Phase::kFinal) {
    planner.Quotas();
    planner.Maintenance();
    return planner.Take();
  }
  if (cluster.marathon.is_null() && (!file.apps.empty() || !file.pods.empty() ||
                                     !GroupsToCreate(file).empty())) {
    return absl::FailedPreconditionError(
        "this cluster has no Marathon; start it, or name it with --marathon");
  }
  if (cluster.chronos.is_null() && !file.jobs.empty()) {
    return absl::FailedPreconditionError(
        "this cluster has no Chronos; start it, or name it with --chronos");
  }
  planner.Weights();
  planner.Groups();
  planner.Specs(/*pods=*/false);
  planner.Specs(/*pods=*/true);
  planner.Residents();
  planner.NamedVolumes();
  planner.EnforcedRoles();
  planner.Jobs();
  return planner.Take();
}

}  // namespace quorate::migration
