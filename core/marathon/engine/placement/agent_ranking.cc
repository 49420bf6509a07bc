#include "core/marathon/engine/placement/agent_ranking.h"

#include <tuple>

#include "core/base/mutation.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/instances/failures.h"

namespace quorate::marathon {
namespace {

AgentRanking::Cost WithinDomain(AgentRanking::Cost cost) {
  cost.crowding = {.host = cost.crowding.host};
  return cost;
}

bool IsSingleReplica(const RunSpec& spec) {
  return spec.instances == 1 && PoliciesOf(spec).prefers_empty_hosts &&
         IsReplicated(spec);
}

}  // namespace

bool AgentRanking::Entry::operator>(const Entry& other) const {
  const auto key = [](const Entry& entry) {
    return std::tie(entry.cost, entry.choice.absent, entry.other_versions,
                    entry.choice.order);
  };
  return key(*this) > key(other);
}

AgentRanking::AgentRanking(const Context& context, const Workload& workload,
                           const RunSpec& spec)
    : failures_(context.launch_failures),
      workload_(workload),
      spec_(spec),
      is_active_(&spec == workload.active.get()),
      now_(context.clock.WallNow()),
      crowding_(spec) {
  const InstanceSet::Bucket& available = workload.instances.bucket(
      is_active_ ? Config::kCurrent : Config::kOutdated,
      Availability::kAvailable);
  if (!available.empty()) working_since_ = (*available.begin())->staged_at;
  if (Mutated(NamedBug("marathon.instances_gather"))) return;
  if (IsSingleReplica(spec)) CountNeighbours(context.state);
  if (HasPersistentVolumes(spec)) {
    for (const Reservation* each : context.state.ReservationsOf(spec.id)) {
      AddInstances(*each->agent, 1);
    }
    return;
  }
  for (const auto& [id, share] : workload.instances.shares()) {
    AddInstances(*share.agent, is_active_ ? share.current : share.outdated);
  }
}

void AgentRanking::CountNeighbours(const State& state) {
  const std::string project = std::string(ParentId(spec_.id)) + "/";
  for (auto it = state.workloads.lower_bound(project);
       it != state.workloads.end() && it->first.starts_with(project); ++it) {
    const Workload& other = it->second;
    if (&other == &workload_ || !other.active ||
        !IsSingleReplica(*other.active))
      continue;
    for (const auto& [id, share] : other.instances.shares())
      neighbours_[share.agent->hostname] += share.current;
  }
}

AgentRanking::Cost AgentRanking::CostOf(const Agent& agent) const {
  const scheduler::LaunchFailures::Launch launch{agent.id, spec_.id,
                                                 spec_.config};
  Cost cost{.crowding = crowding_.Of(agent),
            .failures = failures_.Penalty(launch, now_)};
  cost.failing =
      cost.failures > 0 && failures_.KeepsFailing(launch, working_since_, now_);
  if (const TaskFailure* excused = ExcusedFailure(workload_))
    cost.failing |= excused->agent_id == agent.id;
  if (const auto it = neighbours_.find(agent.hostname); it != neighbours_.end())
    cost.neighbours = it->second;
  if (cost.crowding.host == 0) return cost;
  const auto own = on_agent_.find(agent.id);
  if (own != on_agent_.end()) cost.on_agent = own->second;
  return cost;
}

int AgentRanking::OtherVersionsOn(const Agent& agent) const {
  const auto& shares = workload_.instances.shares();
  const auto share = shares.find(agent.id);
  if (share == shares.end() || Mutated(NamedBug("marathon.instances_gather")))
    return 0;
  return share->second.departing +
         (is_active_ ? share->second.outdated : share->second.current);
}

bool AgentRanking::IsIdeal(const Agent& agent) const {
  return CostOf(agent) == Cost() && OtherVersionsOn(agent) == 0;
}

void AgentRanking::AddInstances(const Agent& agent, int count) {
  crowding_.Add(agent, count);
  on_agent_[agent.id] += count;
}

void AgentRanking::Push(const Choice& choice) {
  const Agent& agent = *choice.slot->offer.agent();
  domains_[crowding_.DomainOf(agent)].push(
      {WithinDomain(CostOf(agent)), OtherVersionsOn(agent), choice});
  present_ += !choice.absent;
}

// Costs only grow, so a top whose cost is up to date is the best.
AgentRanking::Entry AgentRanking::BestOf(Domain& domain) const {
  while (true) {
    Entry top = domain.top();
    top.cost = CostOf(*top.choice.slot->offer.agent());
    if (WithinDomain(top.cost) == domain.top().cost) return top;
    top.cost = WithinDomain(top.cost);
    domain.pop();
    domain.push(top);
  }
}

std::optional<AgentRanking::Choice> AgentRanking::Pop() {
  if (present_ == 0) return std::nullopt;
  auto winner = domains_.begin();
  Entry best = BestOf(winner->second);
  for (auto next = std::next(winner); next != domains_.end(); ++next) {
    // This comparison with a lower bound saves most of the look-ups.
    if (next->second.top() > best) continue;
    if (const Entry entry = BestOf(next->second); best > entry) {
      best = entry;
      winner = next;
    }
  }
  winner->second.pop();
  if (winner->second.empty()) domains_.erase(winner);
  present_ -= !best.choice.absent;
  return best.choice;
}

}  // namespace quorate::marathon
