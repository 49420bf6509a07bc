#include "core/marathon/engine/rules/first_starts.h"

#include <algorithm>
#include <chrono>

#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/rules/verdict.h"

namespace quorate::marathon {
namespace {

// A service without a health check or a declared port gives no other sign that
// it is ready.
constexpr io::Duration kHeadStartOfNeighbour = std::chrono::seconds(20);

bool StartsFromNothing(const SpecChange& entry) {
  return entry.after && PoliciesOf(*entry.after).has_time_to_settle &&
         (!entry.before || entry.before->instances == 0);
}

bool IsRevised(const SpecChange& entry) {
  return entry.before && ConfigDiffers(*entry.before, *entry.after);
}

bool CanReturn(const State& state, const SpecChange& entry) {
  return IsRevised(entry) && RevisionHasWorked(state, *entry.before);
}

bool IsFirstStart(const State& state, const SpecChange& entry) {
  return StartsFromNothing(entry) && !CanReturn(state, entry);
}

io::WallTime LatestProcessStart(const Workload& workload) {
  io::WallTime latest = workload.active->version;
  for (const auto& [id, each] : workload.instances.all()) {
    const Task& task = each.tasks.front();
    if (workload.instances.IsCurrent(each))
      latest = std::max(latest, task.process.restarted_at.value_or(
                                    task.started_at.value_or(latest)));
  }
  return latest;
}

// Whether `spec` may depend on `other`, although Compose files often omit that.
// Two broken services of one upgrade must not each hide the other's failure, so
// an upgraded service counts only if it is a declared dependency or has data.
bool MayNeed(const RunSpec& spec, const SpecChange& other) {
  if (!other.after || other.after->id == spec.id || RunsOnce(*other.after) ||
      other.after->instances == 0 ||
      std::ranges::count(other.after->dependencies, spec.id) > 0)
    return false;
  return std::ranges::count(spec.dependencies, other.after->id) > 0 ||
         WritesToVolume(*other.after) || !IsRevised(other);
}

// True if a rollback gives one of the volumes or host ports of `spec` back to
// another service.
bool TakesOverFromAnother(const RunSpec& spec, const Change& change) {
  const auto claims = [](const RunSpec& each) {
    std::vector<std::string> all = NamedVolumesOf(each);
    for (const int port : RequestedHostPorts(each)) {
      if (port != 0) all.push_back(std::to_string(port));
    }
    return all;
  };
  const std::vector<std::string> own = claims(spec);
  return std::ranges::any_of(change.specs, [&](const auto& each) {
    const RunSpecPtr& before = each.second.before;
    return before && before->id != spec.id &&
           std::ranges::find_first_of(own, claims(*before)) != own.end();
  });
}

}  // namespace

bool RevisionHasWorked(const State& state, const RunSpec& spec) {
  const RevisionTree& tree = state.revisions.at(spec.id);
  const Revision* revision = tree.Find(tree.RevisionAt(spec.version));
  return revision != nullptr && revision->outcome == Revision::Outcome::kWorked;
}

bool IsFirstDeployment(const State& state, const Change& change) {
  return std::ranges::all_of(change.specs, [&](const auto& each) {
    return IsFirstStart(state, each.second);
  });
}

bool MayCrashAtStart(const Change& change, const SpecChange& entry) {
  return StartsFromNothing(entry) ||
         (change.specs.size() > 1 && entry.Restarts() &&
          PoliciesOf(*entry.after).has_time_to_settle &&
          !ConfigDiffers(*entry.before, *entry.after));
}

bool MayLackNeighbour(const State& state, const Workload& workload) {
  const Change& change =
      *state.deployments.at(workload.deployment_id).plan->change;
  const io::WallTime began = LatestProcessStart(workload);
  return std::ranges::any_of(change.specs, [&](const auto& each) {
    const Workload& other = *state.FindWorkload(each.first);
    return MayNeed(*workload.active, each.second) && other.active &&
           other.active->version == each.second.after->version &&
           (other.deploying || other.service_record.unproven ||
            began < LatestProcessStart(other) + kHeadStartOfNeighbour);
  });
}

bool IsInFirstStart(const State& state, const Workload& workload) {
  if (!workload.verifying) return false;
  const Change& change =
      *state.deployments.at(workload.deployment_id).plan->change;
  const SpecChange& entry = change.specs.at(workload.id);
  return MayCrashAtStart(change, entry) &&
         (!CanReturn(state, entry) || MayLackNeighbour(state, workload)) &&
         std::ranges::all_of(change.specs, [](const auto& each) {
           return each.second.after != nullptr;
         });
}

bool MayBeLaunchedAgain(const State& state, const Workload& workload,
                        io::WallTime now) {
  if (!workload.deploying || !IsInFirstStart(state, workload)) return false;
  // The Deployer enforces a deadline of the definition's own.
  if (UpgradePolicyOf(*workload.active).deadline_seconds) return true;
  InstanceObservation ended{.process = InstanceObservation::kDown};
  ended.waited.Add(ServiceCause::kCrashing, now - workload.active->version);
  return !JudgeProcess({}, ended).HasExpired();
}

std::vector<std::string> ServicesToSpare(const State& state,
                                         const Change& change) {
  const bool is_first = IsFirstDeployment(state, change);
  std::vector<std::string> ids;
  for (const auto& [id, entry] : change.specs) {
    const Workload& workload = *state.FindWorkload(id);
    // The instances of a service that was being deleted say nothing about the
    // definition that has brought it back.
    if (!IsFirstStart(state, entry) || !workload.active ||
        workload.active->config != entry.after->config ||
        (workload.instances.Live(Config::kCurrent) == 0 &&
         workload.finished_runs == 0) ||
        (RunsOnce(*entry.after) && (workload.suspended || !is_first)))
      continue;
    if (is_first || (WritesToVolume(*entry.after) &&
                     !TakesOverFromAnother(*entry.after, change)))
      ids.push_back(id);
  }
  // If a service is removed, the jobs go too. Otherwise the remainder would
  // count as a version that works, and they would run.
  if (std::ranges::any_of(change.specs, [&](const auto& each) {
        return each.second.after && std::ranges::count(ids, each.first) == 0;
      })) {
    std::erase_if(ids, [&](const std::string& id) {
      return IsScheduled(*change.specs.at(id).after);
    });
  }
  return ids;
}

}  // namespace quorate::marathon
