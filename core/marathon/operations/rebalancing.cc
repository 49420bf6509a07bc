#include "core/marathon/operations/rebalancing.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/planning/rollout.h"

namespace quorate::marathon {
namespace {

Rebalancing PlanFor(const AgentTable& agents, const Workload& workload,
                    std::vector<Destination>& destinations) {
  const InstanceSet& instances = workload.instances;
  const RunSpec& spec = *workload.active;
  Rebalancing plan{.id = workload.id};
  plan.moving = std::ranges::count_if(instances.all(), [](const auto& entry) {
    return entry.second.move_requested && entry.second.evacuating;
  });
  if (plan.moving > 0 || !IsReplicated(spec)) return plan;
  absl::string_view cause =
      "no other active agent has room and satisfies its constraints";
  if (HasLocalData(spec)) {
    cause = HasPersistentVolumes(spec)
                ? "instances with persistent volumes cannot move"
                : "its instances stay with their named volumes";
  } else if (std::ranges::any_of(workload.written_uploads, [&](auto& each) {
               return ContinuesAnyOf(spec, each.second.digests);
             })) {
    cause = "its instances stay with the uploaded files that they have changed";
  } else if (!workload.deployment_id.empty()) {
    cause = "it is being deployed; try again afterwards";
  } else if (!HasConverged(instances, spec, Mode::kMaintain)) {
    cause = "not all of its instances are available; try again when they are";
  } else {
    plan.moves = PlanRebalance(instances, spec, destinations, &agents);
  }
  const std::string imbalance = DescribeImbalance(instances, spec);
  if (plan.moves.empty() && !imbalance.empty()) {
    plan.obstacle = absl::StrCat(imbalance, ", but ", cause);
  }
  return plan;
}

}  // namespace

std::vector<const Workload*> WorkloadsWithin(const State& state,
                                             const std::string& id) {
  std::vector<const Workload*> found;
  for (auto it = state.workloads.lower_bound(id);
       it != state.workloads.end() && it->first.starts_with(id); ++it) {
    if (IsWithin(it->first, id) && it->second.active)
      found.push_back(&it->second);
  }
  return found;
}

std::vector<Destination> DestinationsOf(const AgentTable& agents) {
  std::vector<Destination> destinations;
  for (const auto& [id, known] : agents.all()) {
    if (known.listed && !known.has_unavailability)
      destinations.push_back({*known.agent, known.free_cpus, known.free_mem});
  }
  return destinations;
}

std::vector<Rebalancing> PlanRebalancing(
    const State& state, const std::string& id,
    std::vector<Destination>& destinations) {
  std::vector<Rebalancing> plans;
  for (const Workload* workload : WorkloadsWithin(state, id)) {
    Rebalancing plan = PlanFor(state.agents, *workload, destinations);
    if (plan.moving > 0 || !plan.moves.empty() || !plan.obstacle.empty())
      plans.push_back(std::move(plan));
  }
  return plans;
}

std::vector<std::string> CrowdedAmong(
    const std::vector<const Workload*>& workloads, const AgentTable& agents) {
  std::vector<std::string> ids;
  std::vector<Destination> destinations;
  for (const Workload* workload : workloads) {
    const auto& all = workload->instances.all();
    const auto is_elsewhere = [&](const auto& each) {
      return each.second.agent->id != all.begin()->second.agent->id;
    };
    if (!workload->active || all.size() < 2 ||
        std::ranges::any_of(all, is_elsewhere))
      continue;
    if (destinations.empty()) destinations = DestinationsOf(agents);
    if (!PlanFor(agents, *workload, destinations).moves.empty())
      ids.push_back(workload->id);
  }
  return ids;
}

}  // namespace quorate::marathon
