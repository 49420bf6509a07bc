// The schedules of services and projects, and the plans that they cover.

#include <algorithm>
#include <tuple>

#include "absl/strings/strip.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/state/replicas.h"
#include "core/marathon/volumes/backup_plans.h"

namespace quorate::marathon {
namespace {

constexpr char kReplicasSuffix[] = "+replicas";

// The named volumes that the apps in `scope` use, and those below it.
std::set<std::string> NamedVolumesWithin(const State& state,
                                         const std::string& scope) {
  std::set<std::string> used, names;
  for (const auto& [id, spec] : state.catalog.specs()) {
    if (!IsWithin(id, scope)) continue;
    for (std::string& name : NamedVolumesOf(*spec))
      used.insert(std::move(name));
    // A service that is stopped or scaled down still has all its data.
    if (!HasSeparateReplicas(*spec)) continue;
    for (const VolumeCopy* copy : CopiesOfReplicas(state, *spec))
      used.insert(copy->name);
  }
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.goal == VolumeCopy::Goal::kCurrent &&
        (used.contains(copy.name) ||
         (copy.name != scope && IsWithin(copy.name, scope))))
      names.insert(copy.name);
  }
  return names;
}

// The volumes that an instance still mounts beside `name`, although its service
// no longer has both. That lasts until an upgrade or a rollback has replaced
// it.
std::set<std::string> StillMountedWith(const State& state,
                                       const std::string& name) {
  std::set<std::string> names;
  for (const auto& [id, workload] : state.workloads) {
    const RunSpecPtr current = state.catalog.FindSpec(id);
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (instance.spec == current || !UsesVolume(instance, name)) continue;
      for (std::string& other :
           NamedVolumesOf(*instance.spec, instance.index)) {
        const bool has_both = current && UsesVolume(*current, name) &&
                              UsesVolume(*current, other);
        if (other != name && !has_both && state.FindVolume(other) != nullptr)
          names.insert(std::move(other));
      }
    }
  }
  return names;
}

}  // namespace

std::string ReplicasKey(const std::string& app_id) {
  return app_id + kReplicasSuffix;
}

bool IsReplicasKey(const std::string& key) {
  return key.ends_with(kReplicasSuffix);
}

std::string SubjectOfPlan(const std::string& key) {
  return std::string(absl::StripSuffix(key, kReplicasSuffix));
}

bool AreCopies(const RunSpec& service,
               const records::BackupSettings& settings) {
  return settings.has_every_replica() ? !settings.every_replica()
                                      : HasPrimaryCheck(service);
}

bool BackupPlans::TakesOneReplica(const RunSpec& service) const {
  const records::BackupSettings& known = Of(ReplicasKey(service.id)).settings();
  return known.every_seconds() > 0 ||
         (AreCopies(service, known) &&
          std::ranges::none_of(CopiesOfReplicas(context_.engine.state, service),
                               [this](const VolumeCopy* copy) {
                                 const records::BackupPlan& own =
                                     Of(copy->name);
                                 return own.has_scope() ||
                                        own.settings().every_replica();
                               }));
}

// The service may have been backed up in the other way until recently.
bool BackupPlans::RestoresOneReplica(const RunSpec& service,
                                     const std::string& backup) const {
  const std::vector<std::string> keys = SourcesFor(service);
  if (backup == "latest" && !keys.empty() && IsReplicasKey(keys.front()) &&
      !HasPrimaryCheck(service))
    return true;
  return TakesOneReplica(service) ||
         std::ranges::any_of(keys, [&](const std::string& key) {
           return std::ranges::count(HistoryOf(key, key).backups(), backup) > 0;
         });
}

records::BackupSettings BackupPlans::RememberedFor(
    const std::string& key) const {
  if (Of(key).settings().has_repository()) return Of(key).settings();
  for (const auto& [id, spec] : context_.engine.state.catalog.specs()) {
    if (ReplicaOfVolume(*spec, key) == 0) continue;
    records::BackupSettings settings = Of(ReplicasKey(id)).settings();
    settings.clear_every_seconds();
    settings.clear_every_replica();
    return settings;
  }
  return Of(key).settings();
}

// A healthy replica comes first, then one that has not begun empty since the
// last backup, then the primary, which has every acknowledged write, and then
// the one that was taken last.
std::vector<VolumeSeries> BackupPlans::SeriesOfPlan(
    const std::string& key) const {
  const State& state = context_.engine.state;
  if (!IsReplicasKey(key)) return SeriesOf(state, key);
  const RunSpecPtr app = state.catalog.FindSpec(SubjectOfPlan(key));
  if (!app || !HasSeparateReplicas(*app)) return {};
  const InstanceSet& instances = state.FindWorkload(app->id)->instances;
  const Instance* primary = PrimaryOf(instances);
  const auto& history = HistoryOf(key, key);
  const auto rank = [&](const VolumeCopy* copy) {
    const int index = ReplicaOfVolume(*app, copy->name);
    const Instance* user = InstanceAt(instances, index);
    return std::tuple(
        index <= app->instances, copy->created && !AwaitsImport(*copy),
        user != nullptr && user->availability() == Availability::kAvailable,
        copy->report.has_value(),
        std::ranges::count(history.emptied_volumes(), copy->name) == 0,
        user != nullptr && user == primary,
        copy->name == history.last_volume());
  };
  const auto copies = CopiesOfReplicas(state, *app);
  if (copies.empty()) return {};
  const VolumeCopy& best = **std::ranges::max_element(copies, {}, rank);
  return {{key, best.id, best.agent, best.created_at,
           best.created && !AwaitsImport(best)}};
}

// A volume without apps keeps the companions of its last backup. Retention
// would otherwise remove every backup that has them.
std::set<std::string> BackupPlans::BackedUpWith(const std::string& name) const {
  const State& state = context_.engine.state;
  std::set<std::string> names = StillMountedWith(state, name);
  if (!VolumeSharers(state, {name}).specs().empty()) {
    names.merge(UsedTogetherWith(state, name));
    return names;
  }
  for (const std::string& other : HistoryOf(name, name).companions()) {
    if (state.FindVolume(other) != nullptr) names.insert(other);
  }
  return names;
}

std::vector<std::string> BackupPlans::KeysWithin(
    const std::string& scope,
    const std::function<bool(const RunSpec&)>& takes_one) const {
  const State& state = context_.engine.state;
  std::vector<std::string> keys;
  std::set<std::string> rest = NamedVolumesWithin(state, scope);
  for (const auto& [id, spec] : state.catalog.specs()) {
    if (!IsWithin(id, scope)) continue;
    if (!state.ReservationsOf(id).empty()) keys.push_back(id);
    if (!HasSeparateReplicas(*spec) || !takes_one(*spec)) continue;
    size_t covered = 0;
    for (const VolumeCopy* copy : CopiesOfReplicas(state, *spec))
      covered += rest.erase(copy->name);
    if (covered > 0) keys.push_back(ReplicasKey(id));
  }
  // The replicas of a deleted service do not each get a repository.
  for (const auto& [key, plan] : plans_) {
    if (!IsReplicasKey(key) || state.catalog.FindSpec(SubjectOfPlan(key)))
      continue;
    for (const std::string& name : HistoryOf(key, key).replica_volumes()) {
      if (VolumeSharers(state, {name}).specs().empty() &&
          HistoryOf(name, name).backups().empty())
        rest.erase(name);
    }
  }
  // Of the volumes that are backed up together, the one that has a repository
  // goes on naming it.
  std::vector<std::string> names(rest.begin(), rest.end());
  std::ranges::stable_sort(names, std::greater(), [&](const std::string& name) {
    return HistoryOf(name, name).last_order();
  });
  for (const std::string& name : names) {
    if (!rest.contains(name)) continue;
    if (std::ranges::count(keys, name) == 0) keys.push_back(name);
    const records::BackupPlan& plan = Of(name);
    if (plan.settings().only()) continue;
    for (const std::string& other : BackedUpWith(name)) rest.erase(other);
  }
  std::ranges::sort(keys);
  return keys;
}

std::vector<std::string> BackupPlans::SourcesFor(const RunSpec& service) const {
  std::vector<std::string> keys = {ReplicasKey(service.id)};
  for (const VolumeCopy* copy :
       CopiesOfReplicas(context_.engine.state, service))
    keys.push_back(copy->name);
  std::erase_if(keys, [this](const std::string& key) {
    return HistoryOf(key, key).backups().empty();
  });
  std::ranges::stable_sort(keys, std::greater(), [this](const auto& key) {
    return HistoryOf(key, key).last_success();
  });
  return keys;
}

void BackupPlans::Inherit() {
  const State& state = context_.engine.state;
  const size_t volumes =
      std::ranges::count_if(state.volume_copies, [](const auto& each) {
        return each.second.goal == VolumeCopy::Goal::kCurrent;
      });
  const std::tuple sizes(state.catalog.version(), volumes,
                         state.reservations.size());
  if (std::exchange(inherited_for_, sizes) == sizes) return;
  std::map<std::string, std::string> nearest;  // A group precedes its members.
  for (const auto& [id, scope] : scopes_) {
    const auto takes_one = [&settings = scope.settings()](const RunSpec& each) {
      return AreCopies(each, settings);
    };
    for (const std::string& key : KeysWithin(id, takes_one)) {
      std::string& chosen = nearest[key];
      // A volume that two projects use follows the one that it belongs to.
      if (chosen.empty() || IsWithin(id, chosen) || !IsWithin(key, chosen))
        chosen = id;
    }
  }
  for (auto& [key, plan] : plans_) {
    if (!plan.has_scope() || nearest.contains(key)) continue;
    plan.clear_scope();
    plan.mutable_settings()->clear_every_seconds();
    Save(key);
  }
  for (const auto& [key, id] : nearest) {
    records::BackupPlan& plan = plans_[key];
    if (plan.settings().every_seconds() > 0 && !plan.has_scope()) continue;
    const std::string before = plan.SerializeAsString();
    const records::BackupPlan& scope = scopes_.at(id);
    if (plan.settings().repository() != scope.settings().repository())
      plan.clear_series();
    *plan.mutable_settings() = scope.settings();
    plan.set_since(scope.since());
    plan.set_scope(id);
    if (plan.SerializeAsString() != before) Save(key);
  }
}

}  // namespace quorate::marathon
