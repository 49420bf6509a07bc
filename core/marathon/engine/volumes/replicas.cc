#include "core/marathon/engine/volumes/replicas.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/planning/rollout.h"
#include "core/marathon/state/replicas.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

// The index that should run on `volume`, or 0.
int WantedReplicaOf(const Workload& workload, const std::string& volume) {
  if (!workload.active || !IsReplicated(*workload.active)) return 0;
  const int index = ReplicaOfVolume(*workload.active, volume);
  return index <= workload.active->instances ? index : 0;
}

int CountDependableBeside(const Workload& workload, int index) {
  const Instance* own = InstanceAt(workload.instances, index);
  return CountDependable(workload.instances) - (own && IsDependable(*own));
}

// A replica that is known to be down costs nothing to stop.
bool IsNeededReplica(const Workload& workload, int index) {
  const Instance* own = InstanceAt(workload.instances, index);
  return own != nullptr && !own->decommissioned && !own->unreachable_since &&
         own->suspicion == Suspicion::kNone && own->PassesChecks() &&
         CountDependableBeside(workload, index) <
             CapacityOf(*workload.active).minimum_healthy;
}

}  // namespace

std::vector<int> VacantReplicas(const Workload& workload, const RunSpec& spec) {
  if (RunsOnce(spec)) return {workload.finished_runs + 1};
  std::set<int> taken;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.inactive) continue;
    taken.insert(instance.index);
    // The volume of a single instance may have become that of a replica.
    for (const std::string& name :
         NamedVolumesOf(*instance.spec, instance.index))
      taken.insert(ReplicaOfVolume(spec, name));
  }
  std::vector<int> vacant;
  for (int index = 1; index <= spec.instances; ++index) {
    if (!taken.contains(index)) vacant.push_back(index);
  }
  return vacant;
}

bool IsTakenByOtherReplicas(const State& state, const RunSpec& spec, int index,
                            const Agent& agent) {
  std::set<int> others;
  for (const auto& [id, copy] : state.volume_copies) {
    const bool is_arriving = copy.goal == VolumeCopy::Goal::kSpare &&
                             !WasCurrent(copy) && !copy.expires_at;
    if ((copy.goal == VolumeCopy::Goal::kCurrent || is_arriving) &&
        (copy.agent->id == agent.id || copy.agent->hostname == agent.hostname))
      others.insert(ReplicaOfVolume(spec, copy.name));
  }
  others.erase(0);
  return !others.contains(index) && std::ssize(others) >= ReplicasPerHost(spec);
}

bool IsReplicaVolume(const State& state, const std::string& volume) {
  return std::ranges::any_of(state.workloads, [&](const auto& each) {
    return WantedReplicaOf(each.second, volume) > 0;
  });
}

RunSpecPtr ReplicatedUserOf(const State& state, const std::string& volume) {
  for (const auto& [id, workload] : state.workloads) {
    if (WantedReplicaOf(workload, volume) > 0 && workload.active->instances > 1)
      return workload.active;
  }
  return nullptr;
}

RunSpecPtr ReplaceableUserOf(const State& state, const std::string& volume) {
  RunSpecPtr app = ReplicatedUserOf(state, volume);
  return app && state.catalog.FindSpec(app->id) ? app : nullptr;
}

bool ReplicaServes(const Workload& workload, const std::string& volume) {
  const int index = WantedReplicaOf(workload, volume);
  if (index == 0) return true;
  const Instance* instance = InstanceAt(workload.instances, index);
  return instance && instance->availability() == Availability::kAvailable;
}

bool CoversForAnotherReplica(const State& state, const std::string& volume) {
  return std::ranges::any_of(state.workloads, [&](const auto& each) {
    const int index = WantedReplicaOf(each.second, volume);
    return index > 0 && IsNeededReplica(each.second, index);
  });
}

bool HasSeparateReplicas(const RunSpec& spec) {
  return HasReplicaVolumes(spec) && IsReplicated(spec) &&
         !HasOwnAndCommonVolumes(spec);
}

std::vector<const VolumeCopy*> CopiesOfReplicas(const State& state,
                                                const RunSpec& spec) {
  std::vector<const VolumeCopy*> copies;
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.goal == VolumeCopy::Goal::kCurrent &&
        ReplicaOfVolume(spec, copy.name) > 0)
      copies.push_back(&copy);
  }
  std::ranges::sort(copies, {}, &VolumeCopy::name);
  return copies;
}

bool IsLostAgent(const State& state, const Agent& agent) {
  const KnownAgent* known = state.agents.Find(agent.id);
  return state.agents.detailed() && (known == nullptr || !known->registered);
}

bool HasLostAllReplicas(const State& state, const RunSpec& spec) {
  if (!HasSeparateReplicas(spec)) return false;
  const auto copies = CopiesOfReplicas(state, spec);
  const auto is_lost = [&](const VolumeCopy* copy) {
    return IsLostAgent(state, *copy->agent) ||
           (spec.instances > 0 &&
            ReplicaOfVolume(spec, copy->name) > spec.instances);
  };
  return !copies.empty() && std::ranges::all_of(copies, is_lost);
}

std::string AdviceForLostReplicas(const std::string& app_id) {
  return "no replica is left, so start their hosts or, if those are off for "
         "good, see " +
         problems::Advice(problems::Remedy::kShowVolume, app_id);
}

absl::Status CheckReplaceable(const Workload& workload, int index) {
  const Instance* primary = PrimaryOf(workload.instances);
  const char* obstacle = nullptr;
  if (CountDependableBeside(workload, index) == 0) {
    obstacle =
        "may have the only good data, since no other replica is healthy; "
        "repair one";
  } else if (IsNeededReplica(workload, index)) {
    obstacle = "is needed while another replica is down; repair that one first";
  } else if (HasPrimaryCheck(*workload.active) &&
             (primary == nullptr || primary->index == index)) {
    obstacle =
        "may have the latest data, since no other replica is the primary; let "
        "one take over";
  }
  if (obstacle == nullptr) return absl::OkStatus();
  return client::Because(
      client::Causes{client::kLosesDataCode, client::kNotRunningCode},
      absl::FailedPreconditionError(
          absl::StrCat(ReplicaName(workload.id, index), " ", obstacle,
                       ", or add --force (force=true)")));
}

}  // namespace quorate::marathon
