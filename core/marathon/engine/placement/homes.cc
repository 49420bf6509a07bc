#include "core/marathon/engine/placement/homes.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/placement/launch_queue.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/planning/indexes.h"
#include "core/marathon/state/slots.h"

namespace quorate::marathon {
namespace {

// The instances whose successors inherit files, and that have none yet.
std::vector<const Instance*> InstancesToSucceed(const Workload& workload) {
  const RunSpec& spec = *workload.active;
  std::set<int> taken = {0};
  std::vector<const Instance*> found;
  for (const auto& [id, each] : workload.instances.all()) {
    if (each.decommissioned || each.inactive || each.evacuating) continue;
    if (spec.instances > 0 && workload.instances.IsCurrent(each)) {
      taken.insert(each.slot);
    } else {
      found.push_back(&each);
    }
  }
  std::map<Version, bool> differs;  // Each comparison copies the definitions.
  std::erase_if(found, [&](const Instance* each) {
    const auto [known, is_new] = differs.try_emplace(each->spec->version);
    if (is_new) known->second = !InheritsFiles(*each->spec, spec);
    return known->second || taken.contains(each->slot);
  });
  return found;
}

// Unlike a destination, such an agent is still known after a launch has failed
// there.
std::vector<std::string> AgentsWithWrittenUploads(const Workload& workload) {
  std::vector<std::string> agents;
  for (const auto& [slot, agent_id] : VacantHomes(workload))
    agents.push_back(agent_id);
  return agents;
}

}  // namespace

bool ReturnsHome(const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  return spec && (workload.deploying || spec->instances == 0) &&
         PoliciesOf(*spec).returns_to_its_host && IsReplicated(*spec) &&
         !HasLocalData(*spec);
}

void RememberHomes(Context& context, Workload& workload,
                   std::vector<Instance*> victims) {
  if (victims.empty() || !ReturnsHome(workload)) return;
  const std::vector<const Instance*> returning = InstancesToSucceed(workload);
  std::ranges::stable_sort(victims, {}, &Instance::slot);
  for (const Instance* victim : victims) {
    if (std::ranges::count(returning, victim) == 0) continue;
    if (workload.destinations.empty()) workload.vacated_slots.clear();
    workload.vacated_slots.insert(victim->slot);
    AddDestination(context, workload, victim->agent->id);
  }
}

std::vector<std::string> PreferredAgents(const Workload& workload) {
  if (auto agents = AgentsWithWrittenUploads(workload); !agents.empty())
    return agents;
  if (!ReturnsHome(workload)) return workload.destinations;
  // A new instance gets the lowest vacated slot.
  if (!workload.destinations.empty()) return {workload.destinations.front()};
  std::vector<std::string> homes;
  if (!workload.replacing) return homes;
  const TaskFailure* failure = ExcusedFailure(workload);
  for (const Instance* each : InstancesToSucceed(workload)) {
    if (failure == nullptr || failure->agent_id != each->agent->id)
      homes.push_back(each->agent->id);
  }
  return homes;
}

// The user has agreed to such a constraint, or to the move of a volume that the
// service must follow.
std::vector<std::string> AwaitedHomes(const State& state,
                                      const Workload& workload) {
  std::vector<std::string> homes = AgentsWithWrittenUploads(workload);
  std::erase_if(homes, [&](const std::string& id) {
    const KnownAgent* home = state.agents.Find(id);
    if (home == nullptr) return false;
    const RunSpec& spec = *workload.active;
    return (home->registered &&
            !Constraints(spec.constraints).Allow(*home->agent, {})) ||
           (AwaitedNetworkOwner(state, workload).empty() &&
            !KeepsSidecarsTogether(state, spec, *home->agent));
  });
  return homes;
}

int NextIndexOn(const State& state, const RunSpec& spec,
                const Instance& instance) {
  for (const auto& [index, home] : VacantHomes(*state.FindWorkload(spec.id))) {
    if (index >= 1 && home == instance.agent->id) return index;
  }
  return NextIndex(state, spec, instance.id);
}

void UseDestination(Context& context, Workload& workload,
                    const std::string& agent_id) {
  std::vector<std::string>& all = workload.destinations;
  const bool is_in_order =
      ReturnsHome(workload) &&
      std::ranges::count(AgentsWithWrittenUploads(workload), agent_id) == 0;
  const auto used =
      is_in_order ? all.begin() : std::ranges::find(all, agent_id);
  if (used == all.end()) return;
  all.erase(used);
  context.Save(workload);
}

}  // namespace quorate::marathon
