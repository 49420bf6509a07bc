#include "sim/simulate/snapshot/marathon_seeder.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/value.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/records.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/planning/open_offer.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/state/durations.h"
#include "core/marathon/state/ports.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/keys.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/tasks.h"
#include "sim/simulate/snapshot/app_history.h"
#include "sim/simulate/snapshot/named_volume_seeder.h"

namespace quorate::whatif {
namespace {

using marathon::Condition;
using marathon::RunSpec;
using Health = TaskSeed::Health;

// Longer than the grace periods of most health checks.
constexpr io::Duration kAgeOfSeeds = std::chrono::hours(1);

void SetLabel(absl::string_view key, const std::string& value,
              mesos::v1::Resource& resource) {
  auto& labels = *resource.mutable_reservations()->rbegin()->mutable_labels();
  for (mesos::v1::Label& label : *labels.mutable_labels()) {
    if (label.key() == key) label.set_value(value);
  }
}

// A persistence id is "APP#VOLUME#UUID".
void RenameVolume(const RunSpec& spec, const std::string& instance_id,
                  mesos::v1::Resource::DiskInfo::Persistence& persistence) {
  const std::vector<std::string> parts = absl::StrSplit(persistence.id(), '#');
  for (const auto* volume : marathon::PersistentVolumesOf(spec)) {
    const std::string& name =
        spec.pod() ? volume->name : volume->container_path;
    if (parts.size() == 3 && parts[1] == name) {
      persistence.set_id(marathon::VolumeId(instance_id, *volume));
    }
  }
}

// An export has no indexes, but a replica's task names its volumes. Returns 0
// for any other task.
int ReplicaOfExportedTask(const RunSpec& spec, const json::Value& task) {
  for (const json::Value& volume : task["container"]["volumes"].items()) {
    const std::string name(
        volume["source"]["docker_volume"]["name"].AsString());
    if (const int index = marathon::ReplicaOfVolume(spec, name)) return index;
  }
  return 0;
}

size_t HealthCheckCount(const RunSpec& spec, size_t task) {
  if (spec.app()) return spec.app()->health_checks.size();
  return spec.pod()->containers[task].health_check ? 1 : 0;
}

bool ExecutorChecksHealth(const RunSpec& spec, size_t task) {
  if (spec.pod()) return HealthCheckCount(spec, task) > 0;
  return std::ranges::any_of(spec.app()->health_checks,
                             &marathon::HealthCheckSpec::RunsOnExecutor);
}

// The index of a task in its instance. A pod's task is named after its
// container.
size_t IndexOfTask(const RunSpec& spec, const client::Task& task) {
  if (spec.app()) return 0;
  const auto& containers = spec.pod()->containers;
  return std::ranges::find(containers, task.name,
                           &marathon::PodContainer::name) -
         containers.begin();
}

// Marathon needs as many numbers as the definition has host ports. Their order
// has no effect on the simulation.
void AssignPorts(const mesos::v1::TaskInfo& info, std::vector<int>& ports) {
  auto next = ports.begin();
  for (const mesos::v1::Resource& resource : info.resources()) {
    if (resource.name() != "ports") continue;
    for (const auto& range : resource.ranges().range()) {
      for (auto port = range.begin();
           port <= range.end() && next != ports.end(); ++port) {
        *next++ = static_cast<int>(port);
      }
    }
  }
}

void SetKillPolicy(const RunSpec& spec, size_t task,
                   mesos::v1::TaskInfo& info) {
  const std::optional<double> seconds =
      spec.app() ? std::optional<double>(spec.app()->kill_grace_period_seconds)
                 : spec.pod()->containers[task].kill_grace_period_seconds;
  if (!seconds) return;
  info.mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
      marathon::FromSeconds(*seconds).count());
}

void NoteIncompleteApps(const marathon::Catalog& catalog, Snapshot& snapshot) {
  std::map<std::string, int> healthy;
  for (const AgentSeed& agent : snapshot.agents) {
    for (const TaskSeed& task : agent.tasks) {
      if (task.health == Health::kHealthy) ++healthy[task.app];
    }
  }
  for (const auto& [id, spec] : catalog.specs()) {
    if (healthy[id] >= spec->instances || marathon::RunsOnce(*spec)) continue;
    snapshot.incomplete_apps[id] = healthy[id];
  }
}

}  // namespace

MarathonSeeder::MarathonSeeder(const migration::Export& file,
                               Snapshot& snapshot)
    : file_(file),
      snapshot_(snapshot),
      framework_id_(client::As<migration::Source>(file.marathon).framework_id),
      facts_(client::As<migration::MarathonFacts>(file.marathon)),
      definitions_(migration::RulesOf(file.marathon), file.time) {
  ReadOptions();
  ReadDefinitions();
  for (const auto& instance : client::AllAs<client::AppTask>(file.instances)) {
    health_[instance.id] = instance.health;
    if (const auto staged = marathon::ParseTimestamp(instance.staged_at))
      staged_at_[instance.id] = *staged;
  }
  ReadAppHistory(file, facts_, catalog(), snapshot);
  for (const std::string& text : facts_.unexported)
    snapshot.gaps.push_back(text);
  for (const json::Value& deployment : file.deployments) {
    snapshot.gaps.push_back(absl::StrCat(
        "Deployment ", migration::IdOf(deployment),
        " was running; its instances count as those of its target version"));
  }
}

void MarathonSeeder::ReadOptions() {
  snapshot_.marathon.rules = migration::RulesOf(file_.marathon);
  marathon::EngineOptions& engine = snapshot_.marathon.engine;
  const auto config = client::As<client::MarathonInfo>(file_.marathon).config;
  engine.replace_on_suspicion = config.replace_on_suspicion;
  for (const auto& [millis, value] :
       {std::pair(config.decline_offer_ms, &engine.decline_offer_duration),
        std::pair(config.task_launch_timeout_ms,
                  &engine.task_launch_timeout)}) {
    if (millis > 0 && millis <= INT32_MAX) {
      *value = std::chrono::milliseconds(millis);
    }
  }
  if (!facts_.known) {
    if (file_.marathon.is_null()) return;
    snapshot_.assumptions.emplace_back(
        "The export lacks Marathon's --default_accepted_resource_roles, "
        "--draining_seconds and --gpu_scheduling_behavior, which have their "
        "defaults");
    return;
  }
  engine.default_accepted_resource_roles =
      facts_.default_accepted_resource_roles;
  engine.draining_time = FromMillis(facts_.draining_ms);
  engine.min_revive_offers_interval = FromMillis(facts_.min_revive_offers_ms);
  engine.max_instances_per_offer = static_cast<int>(
      std::clamp<int64_t>(facts_.max_instances_per_offer, 1, INT32_MAX));
  engine.max_running_deployments = facts_.max_running_deployments;
  engine.max_definition_bytes = facts_.max_definition_bytes;
  engine.restrict_gpu_agents = facts_.restrict_gpu_agents;
}

void MarathonSeeder::ReadDefinitions() {
  const auto note = [&](const json::Value& definition,
                        const absl::Status& added) {
    if (added.ok()) return;
    snapshot_.gaps.push_back(absl::StrCat(
        "Marathon refuses ", migration::IdOf(definition),
        ", whose tasks only hold their resources: ", added.message()));
  };
  for (const json::Value* group : migration::GroupsToCreate(file_)) {
    note(*group, definitions_.AddGroup(migration::PortableGroup(*group)));
  }
  for (const json::Value& app : file_.apps) {
    note(app, definitions_.AddApp(migration::PortableApp(file_, app)));
  }
  for (const json::Value& pod : file_.pods) {
    note(pod, definitions_.AddPod(migration::PortablePod(file_, pod)));
  }
}

std::optional<MarathonSeeder::Identity> MarathonSeeder::Identify(
    absl::string_view id) const {
  const client::TaskId parts = client::ParseTaskId(id);
  if (!parts.may_be_service()) return std::nullopt;
  marathon::RunSpecPtr spec = catalog().FindSpec(parts.AppId());
  if (!spec) return std::nullopt;
  return Identity{spec, parts.InstanceId()};
}

// Marathon turns kKeep into kRun while an app has too few instances.
void MarathonSeeder::Reserve(const Identity& identity,
                             const marathon::AgentPtr& agent) {
  if (reservations_.contains(identity.instance_id)) return;
  reservations_[identity.instance_id] = {
      .id = identity.instance_id,
      .spec_id = identity.spec->id,
      .role = identity.spec->role,
      .shape = marathon::ReservationShape(*identity.spec),
      .agent = agent,
      .created_at = snapshot_.time - kAgeOfSeeds,
      .goal = marathon::Reservation::Goal::kKeep,
      .incarnation = 1,
      .has_data = true};
}

void MarathonSeeder::Relabel(const marathon::AgentPtr& agent,
                             mesos::v1::Resource& resource) {
  const std::string* framework =
      FindReservationLabel(resource, marathon::kFrameworkIdLabel);
  const std::string* label =
      FindReservationLabel(resource, marathon::kInstanceIdLabel);
  snapshot_.guesses_accepted_roles |=
      !facts_.known && !framework && !resource.reservations().empty();
  if (!framework || !label || *framework != framework_id_) return;
  const std::optional<Identity> identity = Identify(*label);
  if (!identity || !marathon::HasPersistentVolumes(*identity->spec)) return;
  SetLabel(marathon::kFrameworkIdLabel, kMarathonId, resource);
  SetLabel(marathon::kInstanceIdLabel, identity->instance_id, resource);
  if (resource.disk().has_persistence()) {
    RenameVolume(*identity->spec, identity->instance_id,
                 *resource.mutable_disk()->mutable_persistence());
  }
  Reserve(*identity, agent);
}

// Its tasks count as finished until Adopt finds them.
marathon::Instance MarathonSeeder::NewInstance(
    const Identity& identity, const marathon::AgentPtr& agent) const {
  const RunSpec& spec = *identity.spec;
  marathon::Instance instance{.id = identity.instance_id,
                              .spec = identity.spec,
                              .agent = agent,
                              .staged_at = snapshot_.time};
  const size_t count = spec.pod() ? spec.pod()->containers.size() : 1;
  for (size_t i = 0; i < count; ++i) {
    instance.tasks.push_back(
        {.id = marathon::TaskId(
             instance.id, spec.pod() ? spec.pod()->containers[i].name : ""),
         .condition = Condition::kFinished,
         .updated_at = snapshot_.time});
  }
  for (const marathon::DeclaredPort& port : marathon::DeclaredPorts(spec)) {
    if (port.host_port) instance.tasks[port.task].host_ports.push_back(1);
  }
  return instance;
}

Health MarathonSeeder::HealthOf(const client::Task& task,
                                const RunSpec& spec) const {
  if (task.state != "TASK_RUNNING") return Health::kStarting;
  if (!task.updates.empty() && task.updates.back().healthy == false) {
    return Health::kUnhealthy;
  }
  const auto exported = health_.find(task.id);
  if (exported == health_.end()) return Health::kHealthy;
  const auto& results = exported->second;
  for (const client::HealthResult& result : results) {
    if (!result.alive) return Health::kUnhealthy;
  }
  return results.empty() && marathon::HasHealthChecks(spec) ? Health::kStarting
                                                            : Health::kHealthy;
}

bool MarathonSeeder::Adopt(const client::Task& task, TaskPlacer& placer) {
  if (task.allocation.framework_id != framework_id_) return false;
  const std::optional<Identity> identity = Identify(task.id);
  if (!identity) return false;
  const RunSpec& spec = *identity->spec;
  const size_t index = IndexOfTask(spec, task);
  if (spec.pod() && index == spec.pod()->containers.size()) return false;
  const auto& agent = placer.FindAgent(task.allocation.agent_id)->fields;
  const auto [entry, is_first] = instances_.try_emplace(identity->instance_id);
  marathon::Instance& instance = entry->second;
  if (is_first) instance = NewInstance(*identity, agent);
  marathon::Task& stored = instance.tasks[index];
  if (stored.condition != Condition::kFinished) return false;

  TaskPlacer::Owner owner{kMarathonId};
  if (const auto it = reservations_.find(instance.id);
      it != reservations_.end()) {
    it->second.goal = marathon::Reservation::Goal::kRun;
    owner.instance_id = instance.id;
  }
  TaskSeed& seed = placer.Place(task, stored.id, owner);
  seed.health = HealthOf(task, spec);
  if (is_first) seed.app = spec.id;
  if (ExecutorChecksHealth(spec, index)) {
    seed.listing.mutable_task_info()->mutable_health_check()->set_delay_seconds(
        0);
  }
  SetKillPolicy(spec, index, *seed.listing.mutable_task_info());
  AssignPorts(seed.listing.task_info(), stored.host_ports);
  stored.ip_addresses = {seed.address};
  stored.condition = Condition::kStaging;
  if (seed.health == Health::kStarting) return true;
  // The age decides which instances a scaling kills.
  instance.staged_at = staged_at_.contains(task.id)
                           ? staged_at_.at(task.id)
                           : snapshot_.time - AgeOf(task, snapshot_);
  stored.condition = Condition::kRunning;
  stored.started_at = snapshot_.time - kAgeOfSeeds;
  for (size_t i = 0; i < HealthCheckCount(spec, index); ++i) {
    stored.health.push_back({.check = static_cast<int>(i),
                             .alive = seed.health == Health::kHealthy,
                             .first_success = stored.started_at});
  }
  return true;
}

void MarathonSeeder::Finish() {
  // A volume on an agent that is away still binds its instance to that agent.
  for (const auto& instance : client::AllAs<client::AppTask>(file_.instances)) {
    const std::optional<Identity> identity = Identify(instance.id);
    if (!identity || !marathon::HasPersistentVolumes(*identity->spec)) continue;
    Reserve(*identity,
            std::make_shared<const marathon::Agent>(marathon::Agent{
                .id = instance.agent_id, .hostname = instance.host}));
  }
  for (const json::Value& task : file_.tasks) {
    const std::optional<Identity> identity = Identify(task["id"].AsString());
    if (!identity) continue;
    if (const auto it = instances_.find(identity->instance_id);
        it != instances_.end()) {
      it->second.index = ReplicaOfExportedTask(*identity->spec, task);
    }
  }
  namespace keys = marathon::keys;
  using absl::StrCat;
  store::State& store = snapshot_.marathon_store;
  store[std::string(keys::kFramework)] = marathon::EncodeFramework(kMarathonId);
  for (const auto& [id, group] : catalog().groups()) {
    store[StrCat(keys::kGroup, id)] = marathon::EncodeGroup(group);
  }
  std::set<std::string> suspended;
  for (const migration::AppFacts& app : facts_.apps) {
    if (app.suspended) suspended.insert(app.id);
  }
  for (const auto& [id, spec] : catalog().specs()) {
    store[StrCat(keys::kSpec, id, "@",
                 marathon::FormatTimestamp(spec->version))] =
        marathon::EncodeSpec(*spec);
    marathon::Workload workload;
    workload.active = spec;
    workload.suspended = suspended.contains(id);
    workload.completed_config = spec->config;
    store[StrCat(keys::kWorkload, id)] =
        marathon::EncodeWorkload(workload, spec.get());
  }
  for (const auto& [id, instance] : instances_) {
    store[StrCat(keys::kInstance, id)] = marathon::EncodeInstance(instance);
  }
  for (const auto& [id, reservation] : reservations_) {
    store[StrCat(keys::kReservation, id)] =
        marathon::EncodeReservation(reservation);
  }
  SeedNamedVolumes(facts_, catalog(), snapshot_);
  snapshot_.app_count = catalog().specs().size();
  NoteIncompleteApps(catalog(), snapshot_);
}

}  // namespace quorate::whatif
