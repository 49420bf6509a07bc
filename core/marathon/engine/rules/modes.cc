#include "core/marathon/engine/rules/modes.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/rules/one_shots.h"
#include "core/marathon/planning/every_agent.h"
#include "core/marathon/planning/rollout.h"

namespace quorate::marathon {
namespace {

Mode ModeOf(const Workload& workload) {
  return workload.replacing ? Mode::kReplace : Mode::kMaintain;
}

// True while a Compose service is restarted, or its restart is undone. Each new
// instance then continues the files of an old one.
bool HandsOverFiles(const Workload& workload) {
  const RunSpec& spec = *workload.active;
  if (!workload.replacing || !PoliciesOf(spec).keeps_files_in_restart)
    return false;
  auto previous = workload.versions.rbegin();
  if (previous != workload.versions.rend() && previous->first == spec.version)
    ++previous;
  if (previous == workload.versions.rend() ||
      previous->second->config == spec.config ||
      NeedsNewInstances(*previous->second, spec))
    return false;
  // A restart may also finish an upgrade that was stopped halfway.
  std::set<Version> compared = {previous->first};
  return std::ranges::none_of(workload.instances.all(), [&](const auto& each) {
    const Instance& instance = each.second;
    return !workload.instances.IsCurrent(instance) &&
           compared.insert(instance.spec->version).second &&
           NeedsNewInstances(*instance.spec, spec);
  });
}

// An old and a new instance must not write to one copy at once.
bool HandsOverWrittenUploads(const Workload& workload) {
  return workload.replacing &&
         std::ranges::any_of(workload.written_uploads, [&](const auto& each) {
           return ContinuesAnyOf(*workload.active, each.second.digests);
         });
}

// `spec`, with the strategy of the present rollout. Only a container that has
// ended can hand over all of its files, so a restart stops each instance before
// it starts the next, while the other replicas serve.
RunSpecPtr WithPresentStrategy(const Workload& workload, RunSpecPtr spec,
                               int declared_replicas = 0) {
  if (!spec || spec->instances == 0 ||
      !(HandsOverFiles(workload) || HandsOverWrittenUploads(workload) ||
        OutgrowsItsStrategy(*spec, declared_replicas)))
    return spec;
  auto restarted = std::make_shared<RunSpec>(*spec);
  restarted->upgrade.maximum_over_capacity = 0;
  const int minimum = CapacityOf(*spec).minimum_healthy;
  if (minimum == 0 || minimum == spec->instances)
    restarted->upgrade.minimum_health_capacity = 1 - 1.0 / spec->instances;
  return restarted;
}

// Records how the active configuration's instances stand when `next`, which may
// be null, replaces it.
void SwitchFinishedRuns(Workload& workload, const RunSpecPtr& next,
                        bool is_rollback) {
  using enum Availability;
  const int earlier = next && next->config == workload.finished_config
                          ? std::exchange(workload.finished_config_runs, 0)
                          : 0;
  if (workload.finished_runs > 0 && workload.active &&
      !RunsOnce(*workload.active)) {
    workload.finished_config = workload.active->config;
    workload.finished_config_runs = workload.finished_runs;
  }
  workload.finished_runs = is_rollback ? earlier : 0;
  const InstanceSet& instances = workload.instances;
  const int working = instances.Count(kAvailable) +
                      instances.Count(kUnconfirmed) + instances.Count(kLeaving);
  workload.replaces_working =
      next && RestartsOnlyOnFailure(*next) && working > 0;
}

}  // namespace

Launches LaunchesOf(const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  if (!spec) return {};
  if (RunsOnce(*spec)) return {spec, NeedsRun(workload) ? 1 : 0};
  if (RunsOnEveryAgent(*spec))
    return {spec, static_cast<int>(workload.vacant.size())};
  if (!workload.AwaitsPromotion()) {
    return {spec,
            LaunchesNeeded(workload.instances,
                           *WithPresentStrategy(workload, workload.Target()),
                           ModeOf(workload))};
  }
  // The canaries go first, since the upgrade may repair a stable definition
  // that cannot be launched.
  const RunSpecPtr& stable = workload.canary->stable;
  const RunSpecPtr planned = WithPresentStrategy(workload, spec);
  const Hold missing =
      LaunchesNeeded(workload.instances, *planned, HoldOf(*planned, *stable));
  if (missing.canaries > 0) return {spec, missing.canaries};
  return {stable, missing.stable};
}

std::vector<Instance*> VictimsOf(const Workload& workload,
                                 int declared_replicas) {
  const RunSpecPtr& spec = workload.active;
  if (spec && RunsOnce(*spec)) return ChooseUnwantedRuns(workload);
  if (spec && RunsOnEveryAgent(*spec) && spec->instances > 0)
    return ChooseKillsOnEveryAgent(workload);
  if (!workload.AwaitsPromotion()) {
    return ChooseKills(
        workload.instances,
        WithPresentStrategy(workload, workload.Target(), declared_replicas)
            .get(),
        ModeOf(workload));
  }
  const RunSpecPtr planned = WithPresentStrategy(workload, spec);
  return ChooseKills(workload.instances, *planned,
                     HoldOf(*planned, *workload.canary->stable));
}

void SwitchModeState(Workload& workload, const RunSpecPtr& next,
                     bool is_rollback) {
  if (!workload.active || !next || workload.active->config != next->config) {
    workload.agents.reset();
    SwitchFinishedRuns(workload, next, is_rollback);
  }
  if (!next) return;
  // A service's restart policy can change within one configuration.
  const bool always_restarts =
      IsReplicated(*next) && !RestartsOnlyOnFailure(*next);
  workload.finished_runs =
      always_restarts ? 0 : std::min(workload.finished_runs, next->instances);
}

void CountFinishedRun(Workload& workload) {
  const RunSpec& spec = *workload.active;
  if (++workload.finished_runs >= spec.instances && RunsOnce(spec))
    MarkCompleted(workload);
}

void MarkCompleted(Workload& workload) {
  workload.completed_config = workload.active->config;
}

void FillVacancy(Workload& workload, const std::string& agent_id) {
  workload.vacant.erase(agent_id);
}

void CheckModeInvariants(const Workload& workload, Invariants& check) {
  const RunSpecPtr& spec = workload.active;
  const std::string& id = workload.id;
  check.Require((spec && RunsOnEveryAgent(*spec)) ||
                    (!workload.agents && workload.vacated.empty()),
                id, "only an app on every agent selects agents");
  for (const std::string& agent_id : workload.vacant) {
    check.Require(workload.agents && workload.agents->open.contains(agent_id),
                  id, "a vacant agent is open");
  }
  const bool once = spec && RunsOnce(*spec);
  check.Require(!once || workload.instances.Live() <= 1, id,
                "a one-shot app has one run at a time");
  check.Require(workload.finished_runs == 0 || once ||
                    (spec && RestartsOnlyOnFailure(*spec)),
                id, "no instance ends for good if its app always restarts");
}

}  // namespace quorate::marathon
