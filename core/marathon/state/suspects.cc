#include "core/marathon/state/suspects.h"

#include <algorithm>

#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/state/slots.h"
#include "core/marathon/state/state.h"
#include "core/marathon/state/workload.h"

namespace quorate::marathon {
namespace {

// Outdated instances come first, and older ones before newer ones.
template <typename Predicate>
std::vector<Instance*> InactiveWhere(const InstanceSet& instances,
                                     Predicate matches) {
  std::vector<Instance*> found;
  for (const Config config : {Config::kOutdated, Config::kCurrent}) {
    for (Instance* each : instances.bucket(config, Availability::kInactive)) {
      if (matches(*each)) found.push_back(each);
    }
  }
  return found;
}

bool IsSuspect(const Instance& instance) {
  return instance.suspicion == Suspicion::kSuspected;
}

}  // namespace

EarlyReplacement EarlyReplacementOf(const Instance& instance) {
  const RunSpec& spec = *instance.spec;
  const bool holds_data = PoliciesOf(spec).keeps_data_in_image_volumes &&
                          !instance.tasks.front().unmounted_volumes.empty() &&
                          ImageVolumesOf(spec) != ImageVolumes::kDiscard &&
                          LostHostPolicyOf(spec).on_suspicion !=
                              LostHostPolicy::OnSuspicion::kReplace;
  return holds_data ? EarlyReplacement::kNone : EarlyReplacementOf(spec);
}

int CountSuspects(const InstanceSet& instances) {
  const auto takes_capacity = [](const Instance& instance) {
    return IsSuspect(instance) &&
           EarlyReplacementOf(instance) != EarlyReplacement::kAll;
  };
  return static_cast<int>(InactiveWhere(instances, takes_capacity).size());
}

bool HasSuspectOn(const InstanceSet& instances, const std::string& agent_id) {
  const auto is_there = [&](const Instance& instance) {
    return IsSuspect(instance) && instance.agent->id == agent_id;
  };
  return !InactiveWhere(instances, is_there).empty();
}

std::vector<Instance*> ChooseExpired(const InstanceSet& instances, int wanted) {
  const int available = instances.Count(Availability::kAvailable) +
                        instances.Count(Availability::kLeaving);
  const int kept = available < wanted ? wanted : 0;
  if (instances.Count(Availability::kInactive) <= kept) return {};
  std::vector<Instance*> expired = InactiveWhere(
      instances, [](const Instance& each) { return each.expired; });
  // A newer instance that never started must not displace one that may serve.
  std::ranges::stable_partition(
      expired, [](const Instance* each) { return !each->MayStillServe(); });
  expired.resize(std::max(0, static_cast<int>(expired.size()) - kept));
  return expired;
}

bool HoldsSharedPath(const Workload& workload, const Instance& instance) {
  return workload.instances.all().size() == 1 && !instance.inactive &&
         !ExclusivePathOf(*instance.spec).empty() &&
         (!workload.active || IsSoleWriter(*workload.active));
}

const Workload* FormerWriter(const State& state, const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  if (workload.Wanted() == 0 || workload.instances.Live(Config::kCurrent) > 0 ||
      !IsSoleWriter(*spec))
    return nullptr;
  for (const auto& [id, other] : state.workloads) {
    if (id == workload.id ||
        (other.Wanted() > 0 && state.catalog.FindSpec(id) != nullptr))
      continue;
    // Until its deployment stops it, a deleted service may still be launched.
    if (other.Wanted() > 0 && WriteToSamePath(*other.active, *spec))
      return &other;
    for (const auto& [key, instance] : other.instances.all()) {
      if (WriteToSamePath(*instance.spec, *spec)) return &other;
    }
  }
  return nullptr;
}

bool AwaitsUnknownWriter(const Workload& workload) {
  return !workload.unknown_tasks.empty() && workload.active &&
         IsSoleWriter(*workload.active);
}

bool ServesUntilHostAnswers(const Workload& workload,
                            const Instance& instance) {
  if (workload.instances.all().size() != 1 || workload.Wanted() == 0 ||
      workload.instances.IsCurrent(instance) || !instance.MayStillServe())
    return false;
  const RunSpec& successor = *workload.active;
  return HoldsSharedPath(workload, instance) ||
         StaysWithItsFiles(workload, instance) ||
         (HasPersistentVolumes(*instance.spec) &&
          HasPersistentVolumes(successor)) ||
         std::ranges::any_of(NamedVolumesOf(successor),
                             [&](const std::string& name) {
                               return UsesVolume(instance, name);
                             });
}

}  // namespace quorate::marathon
