#include "core/marathon/engine/rules/sidecars.h"

#include <algorithm>

#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/state/slots.h"
#include "core/network/addresses/names.h"

namespace quorate::marathon {
namespace {

// The newest instance of `owner` that runs and stays. `agent` is null for any.
const Instance* InstanceToJoin(const State& state, const std::string& owner,
                               const Agent* agent) {
  const Workload* workload = state.FindWorkload(owner);
  if (workload == nullptr) return nullptr;
  const Instance* newest = nullptr;
  for (const auto& [id, each] : workload->instances.all()) {
    if (each.condition() != Condition::kRunning || each.decommissioned ||
        each.evacuating || each.suspicion != Suspicion::kNone ||
        (agent != nullptr && each.agent->id != agent->id))
      continue;
    if (newest == nullptr || each.staged_at > newest->staged_at) newest = &each;
  }
  return newest;
}

bool HoldsNamespaceOf(const Instance& owner, const Instance& sidecar) {
  const std::vector<std::string>& addresses =
      sidecar.tasks.front().ip_addresses;
  return !owner.decommissioned && owner.agent->id == sidecar.agent->id &&
         (sidecar.condition() != Condition::kRunning ||
          addresses == owner.tasks.front().ip_addresses);
}

}  // namespace

std::vector<const Workload*> SidecarsOf(const State& state,
                                        const std::string& owner) {
  std::vector<const Workload*> sidecars;
  const Workload* workload = state.FindWorkload(owner);
  if (workload == nullptr) return sidecars;
  const auto& instances = workload->instances.all();
  const RunSpecPtr& spec = workload->active || instances.empty()
                               ? workload->active
                               : instances.begin()->second.spec;
  if (!spec || !PoliciesOf(*spec).takes_sidecars ||
      !NetworkOwnerOf(*spec).empty())
    return sidecars;
  const std::string group = owner.substr(0, owner.rfind('/') + 1);
  for (auto it = state.workloads.lower_bound(group);
       it != state.workloads.end() && it->first.starts_with(group); ++it) {
    if (it->second.active && NetworkOwnerOf(*it->second.active) == owner)
      sidecars.push_back(&it->second);
  }
  return sidecars;
}

std::string AwaitedNetworkOwner(const State& state, const Workload& workload) {
  if (!workload.active || workload.Wanted() == 0) return "";
  const std::string owner = NetworkOwnerOf(*workload.active);
  return owner.empty() || InstanceToJoin(state, owner, nullptr) ? "" : owner;
}

std::vector<std::string> StrandedSidecars(const State& state,
                                          const Workload& workload) {
  std::vector<std::string> ids;
  // A step that runs once may finish, or fail by itself.
  if (!workload.active || NetworkOwnerOf(*workload.active).empty() ||
      RunsOnce(*workload.active))
    return ids;
  for (const auto& [id, sidecar] : workload.instances.all()) {
    const std::string name = NetworkOwnerOf(*sidecar.spec);
    if (name.empty() || sidecar.decommissioned) continue;
    const Workload* owner = state.FindWorkload(name);
    if (owner == nullptr ||
        std::ranges::none_of(owner->instances.all(), [&](const auto& each) {
          return HoldsNamespaceOf(each.second, sidecar);
        }))
      ids.push_back(id);
  }
  return ids;
}

bool KeepsSidecarsTogether(const State& state, const RunSpec& spec,
                           const Agent& agent) {
  if (const std::string owner = NetworkOwnerOf(spec); !owner.empty())
    return InstanceToJoin(state, owner, &agent) != nullptr;
  // Its own volumes come first, and several instances may need several agents.
  if (!PoliciesOf(spec).takes_sidecars || spec.instances != 1 ||
      RunsOnEveryAgent(spec) || !NamedVolumesOf(spec).empty())
    return true;
  for (const Workload* sidecar : SidecarsOf(state, spec.id)) {
    for (const std::string& name : NamedVolumesOf(*sidecar->active)) {
      if (const VolumeCopy* copy = state.FindVolume(name))
        return copy->agent->id == agent.id;
    }
  }
  for (const Workload* sidecar : SidecarsOf(state, spec.id)) {
    if (const auto homes = HomesBySlot(*sidecar); !homes.empty())
      return homes.begin()->second == agent.id;
  }
  return true;
}

void JoinNetworkOwner(const State& state, const RunSpec& spec,
                      const Agent& agent, mesos::v1::Offer::Operation& launch) {
  const std::string name = NetworkOwnerOf(spec);
  if (name.empty()) return;
  const Instance* owner = InstanceToJoin(state, name, &agent);
  auto& task = *launch.mutable_launch()->mutable_task_infos(0);
  auto& container = task.has_executor()
                        ? *task.mutable_executor()->mutable_container()
                        : *task.mutable_container();
  if (!container.has_docker()) return;
  for (auto& parameter : *container.mutable_docker()->mutable_parameters()) {
    if (parameter.key() != "network" && parameter.key() != "net") continue;
    // No value of the user's may reach the agent, where it could name any task.
    parameter.set_value(overlay::kSharedNetworkPrefix +
                        (owner ? owner->tasks.front().id : "none"));
  }
}

}  // namespace quorate::marathon
