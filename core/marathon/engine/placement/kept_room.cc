#include "core/marathon/engine/placement/kept_room.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>
#include <vector>

#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/state/slots.h"
#include "core/protocol/volumes/import.h"

namespace quorate::marathon {
namespace {

// The ids of the agents on which the next instances need their former room.
std::set<std::string> AgentsOfSuccessors(const State& state,
                                         const Workload& workload) {
  std::set<std::string> agents;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.decommissioned) agents.insert(instance.agent->id);
  }
  if (!workload.queue) return agents;
  for (const auto& [slot, home] : VacantHomes(workload)) agents.insert(home);
  const RunSpec& spec = *workload.active;
  const std::vector<int> indexes =
      HasReplicaVolumes(spec) ? VacantReplicas(workload, spec) : std::vector{0};
  for (const int index : indexes) {
    for (const std::string& name : NamedVolumesOf(spec, index)) {
      if (const VolumeCopy* copy = state.FindVolume(name))
        agents.insert(copy->agent->id);
    }
  }
  return agents;
}

bool AwaitsTransfer(const State& state, const RunSpec& spec) {
  return std::ranges::any_of(NamedVolumesOf(spec), [&](const auto& name) {
    const VolumeCopy* copy = state.FindVolume(name);
    return copy != nullptr && !copy->hold.empty() &&
           copy->hold != volumes::kAwaitsImport;
  });
}

}  // namespace

bool NeedsFormerRoom(const State& state, const Workload& workload) {
  // A reservation keeps its own room.
  if (HasPersistentVolumes(*workload.active)) return false;
  const bool is_upgraded = workload.replacing && workload.versions.size() > 1;
  return (is_upgraded && workload.instances.Live() == 0) ||
         !VacantHomes(workload).empty() ||
         std::ranges::any_of(NamedVolumesOf(*workload.active),
                             [&](const std::string& name) {
                               return state.FindVolume(name) != nullptr;
                             });
}

KeptRoom::KeptRoom(
    const State& state,
    const std::function<bool(const std::string& id)>& gets_offers) {
  for (const auto& [id, workload] : state.workloads) {
    if ((!workload.queue &&
         workload.instances.Count(Availability::kStopping) == 0) ||
        workload.suspended || workload.instances.Live() >= workload.Wanted() ||
        !NeedsFormerRoom(state, workload) ||
        (gets_offers(id) && !AwaitsTransfer(state, *workload.active)))
      continue;
    for (const std::string& agent_id : AgentsOfSuccessors(state, workload))
      successors_.emplace(agent_id, workload.active);
  }
}

void KeptRoom::TakeFrom(OpenOffer& offer) const {
  const auto [begin, end] = successors_.equal_range(offer.agent()->id);
  for (auto each = begin; each != end; ++each) {
    const ResourceSpec needs = InstanceResources(*each->second);
    const AcceptedRoles roles = {"*", each->second->role};
    for (const auto& [name, amount] :
         {std::pair("cpus", needs.cpus), std::pair("mem", needs.mem)}) {
      const int64_t millis = std::min<int64_t>(std::llround(amount * 1000),
                                               offer.Millis(name, roles));
      ResourceList unused;
      if (millis > 0) offer.TakeScalar(name, millis, roles, &unused);
    }
  }
}

}  // namespace quorate::marathon
