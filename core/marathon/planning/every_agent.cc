#include "core/marathon/planning/every_agent.h"

#include <algorithm>
#include <chrono>

#include "core/base/mutation.h"

namespace quorate::marathon {
namespace {

// An agent that has made no fitting offer for this long counts as full.
constexpr io::Duration kWaitForVacantAgents = std::chrono::seconds(10);

// The number of agents that an upgrade may leave without a working instance.
size_t AgentsAtOnce(const Workload& workload) {
  const double share = 1 - workload.active->upgrade.minimum_health_capacity;
  return std::max<size_t>(
      1, static_cast<size_t>(share * workload.Wanted() + 1e-9));
}

// The open agents whose new instance has yet to prove itself.
std::set<std::string> DisruptedAgents(const Workload& workload) {
  std::set<std::string> agents = workload.vacated;
  for (const auto& [id, instance] : workload.instances.all()) {
    const Availability state = instance.availability();
    if (state == Availability::kUnconfirmed ||
        (state == Availability::kPending &&
         workload.instances.IsCurrent(instance)))
      agents.insert(instance.agent->id);
  }
  std::erase_if(agents, [&](const std::string& id) {
    return !workload.agents->open.contains(id);
  });
  return agents;
}

int AvailableAndCurrent(const Workload& workload) {
  return workload.instances.Count(Config::kCurrent, Availability::kAvailable);
}

bool DelaysCoverage(const Workload& workload, const Instance& instance) {
  if (instance.unreachable_since || instance.suspicion != Suspicion::kNone ||
      workload.agents->closed.contains(instance.agent->id))
    return false;
  return instance.availability() != Availability::kAvailable ||
         (workload.replacing && !workload.instances.IsCurrent(instance));
}

}  // namespace

std::set<std::string> VacantAgents(const Workload& workload) {
  std::set<std::string> vacant;
  if (!workload.agents) return vacant;
  if (!workload.deploying && Mutated(NamedBug("marathon.skips_later_agents")))
    return vacant;
  for (const auto& [id, host] : workload.agents->open)
    vacant.insert(vacant.end(), id);
  for (const auto& [id, instance] : workload.instances.all())
    vacant.erase(instance.agent->id);
  // Under a quota, another agent must not get what an upgrade has just freed.
  const auto is_other = [&](const std::string& id) {
    return !workload.vacated.contains(id);
  };
  if (workload.replacing && !std::ranges::all_of(vacant, is_other))
    std::erase_if(vacant, is_other);
  return vacant;
}

std::set<std::string> VacatedAgents(const Workload& workload) {
  std::set<std::string> vacated = workload.vacated;
  if (!workload.agents) return vacated;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (!workload.instances.IsCurrent(instance)) {
      if (instance.decommissioned) vacated.insert(instance.agent->id);
    } else if (instance.availability() == Availability::kAvailable) {
      vacated.erase(instance.agent->id);
    }
  }
  // During an upgrade, an absent agent may only be late for a new master.
  std::erase_if(vacated, [&](const std::string& id) {
    return !workload.replacing && !workload.agents->open.contains(id);
  });
  return vacated;
}

std::vector<Instance*> ChooseKillsOnEveryAgent(const Workload& workload) {
  using enum Availability;
  std::vector<Instance*> victims;
  if (!workload.agents) return victims;
  const AgentSelection& agents = *workload.agents;
  const bool replaces = workload.replacing || (workload.HasCompleted() &&
                                               workload.deployment_id.empty());
  // A typo in a constraint must not stop all instances.
  const bool is_proven =
      workload.HasCompleted() || AvailableAndCurrent(workload) > 0;
  std::set<std::string> disrupted = DisruptedAgents(workload);
  const size_t limit = AgentsAtOnce(workload);
  for (const Availability state : {kFailing, kPending, kLeaving, kAvailable}) {
    for (Instance* each : workload.instances.bucket(Config::kCurrent, state)) {
      if (agents.unfit.contains(each->agent->id)) victims.push_back(each);
    }
    if (!replaces) continue;
    for (Instance* each : workload.instances.bucket(Config::kOutdated, state)) {
      const std::string& agent = each->agent->id;
      if (agents.open.contains(agent) && disrupted.size() < limit)
        disrupted.insert(agent);
      if (disrupted.contains(agent) ||
          (is_proven && (agents.unfit.contains(agent) || state == kLeaving)))
        victims.push_back(each);
    }
  }
  return victims;
}

bool CoversEveryAgent(const Workload& workload, io::WallTime now) {
  if (!workload.agents || !DisruptedAgents(workload).empty()) return false;
  // A rollback, whose configuration has completed before, needs no agent.
  if (workload.agents->open.empty() &&
      (workload.verifying || !workload.HasCompleted()))
    return false;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (DelaysCoverage(workload, instance)) return false;
  }
  if (!workload.queue) return workload.vacant.empty();
  const io::WallTime since =
      workload.queue->offers.last_used_at.value_or(workload.queue->since);
  return AvailableAndCurrent(workload) > 0 &&
         now - since >= kWaitForVacantAgents;
}

}  // namespace quorate::marathon
