#include "core/marathon/engine/deployments/first_starts.h"

#include <algorithm>

#include "core/marathon/engine/verdict/verdict.h"
#include "core/marathon/spec/encoding.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/named_mounts.h"
#include "core/marathon/spec/residency.h"
#include "core/marathon/spec/service_policies.h"

namespace quorate::marathon {
namespace {

bool IsFirstStart(const SpecChange& entry) {
  return entry.after && PoliciesOf(*entry.after).has_time_to_settle &&
         (!entry.before || entry.before->instances == 0);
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

bool IsFirstDeployment(const Change& change) {
  return std::ranges::all_of(
      change.specs, [](const auto& each) { return IsFirstStart(each.second); });
}

bool MayCrashAtStart(const Change& change, const SpecChange& entry) {
  return IsFirstStart(entry) || (change.specs.size() > 1 && entry.Restarts() &&
                                 PoliciesOf(*entry.after).has_time_to_settle &&
                                 !ConfigDiffers(*entry.before, *entry.after));
}

bool IsInFirstStart(const State& state, const Workload& workload) {
  if (!workload.verifying) return false;
  const Change& change =
      *state.deployments.at(workload.deployment_id).plan->change;
  return MayCrashAtStart(change, change.specs.at(workload.id)) &&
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
  const bool is_first = IsFirstDeployment(change);
  std::vector<std::string> ids;
  for (const auto& [id, entry] : change.specs) {
    const Workload& workload = *state.FindWorkload(id);
    // The instances of a service that was being deleted say nothing about the
    // definition that has brought it back.
    if (!IsFirstStart(entry) || !workload.active ||
        workload.active->last_config_change_at !=
            entry.after->last_config_change_at ||
        (workload.instances.Live(Config::kCurrent) == 0 &&
         workload.finished_runs == 0) ||
        (RunsOnce(*entry.after) && (workload.suspended || !is_first)))
      continue;
    if (is_first || (WritesToVolume(*entry.after) &&
                     !TakesOverFromAnother(*entry.after, change)))
      ids.push_back(id);
  }
  return ids;
}

}  // namespace quorate::marathon
