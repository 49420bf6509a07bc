#include "core/marathon/planning/rebalance.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/planning/crowding.h"

namespace quorate::marathon {
namespace {

// A constraint that spreads instances over the values of a field.
struct SpreadRule {
  std::string field;
  const char* name = "";
  int groups = 0;  // For GROUP_BY: the least number of values.
  int limit = 0;   // For the others: the most instances with one value.
};

std::vector<SpreadRule> SpreadRulesOf(const RunSpec& spec) {
  std::vector<SpreadRule> rules;
  for (const auto& [field, op, value] : spec.constraints) {
    int number = 0;
    const bool has_number = absl::SimpleAtoi(value.value_or(""), &number);
    if (op == Constraint::Op::kGroupBy) {
      rules.push_back({field, "GROUP_BY", has_number ? number : 2, 0});
    } else if (op == Constraint::Op::kUnique) {
      rules.push_back({field, "UNIQUE", 0, 1});
    } else if (op == Constraint::Op::kMaxPer) {
      rules.push_back({field, "MAX_PER", 0, number});
    }
  }
  return rules;
}

// A greedy search: it takes the instance whose place costs the most, and gives
// it the cheapest place, for as long as that is a gain.
class Rebalancer {
 public:
  Rebalancer(const InstanceSet& instances, const RunSpec& spec)
      : spec_(spec),
        rules_(SpreadRulesOf(spec)),
        constraints_(spec.constraints),
        needs_(InstanceResources(spec)),
        spread_(instances.spread()),
        crowding_(spec) {
    for (const auto& [id, share] : instances.shares()) {
      crowding_.Add(*share.agent, share.current);
    }
    const auto& bucket =
        instances.bucket(Config::kCurrent, Availability::kAvailable);
    movable_.assign(bucket.begin(), bucket.end());
    if (spec.kill_selection != KillSelection::kOldestFirst)
      std::ranges::reverse(movable_);
  }

  std::vector<PlannedMove> Plan(std::vector<Destination>& destinations,
                                const AgentTable* agents) {
    const std::vector<std::string> platforms = PlatformsOf(spec_);
    for (const Destination& each : destinations) {
      if (agents != nullptr &&
          agents->HasOtherPlatform(each.agent.id, platforms))
        unfit_.insert(each.agent.id);
    }
    std::vector<PlannedMove> moves;
    // Destinations do not say which reservations they have.
    const auto& roles = spec_.accepted_resource_roles;
    if (rules_.empty() && !roles.empty() && std::ranges::count(roles, "*") == 0)
      return moves;
    while (!movable_.empty() && moves.size() < kMaxPlannedMoves) {
      const auto source =
          std::ranges::max_element(movable_, {}, [&](const Instance* instance) {
            return Cost(*instance->agent, /*own=*/1);
          });
      const Agent& from = *(*source)->agent;
      Count(from, -1);
      Destination* const best = Cheapest(destinations, from);
      if (best == nullptr) break;
      Count(best->agent, +1);
      best->free_cpus -= needs_.cpus;
      best->free_mem -= needs_.mem;
      moves.push_back({*source, &best->agent});
      movable_.erase(source);
    }
    return moves;
  }

 private:
  // The limits that an instance exceeds, and then the launcher's preference.
  using PlaceCost = std::pair<int, Crowding::Level>;

  // `own` is 1 if the spread includes the instance. Such costs are comparable
  // only with each other.
  PlaceCost Cost(const Agent& agent, int own = 0) const {
    PlaceCost cost(0, crowding_.Of(agent));
    for (const SpreadRule& rule : rules_) {
      const std::string* value = agent.Field(rule.field);
      if (value == nullptr) continue;
      const std::map<std::string, int>& counts = spread_.at(rule.field);
      const auto group = counts.find(*value);
      const int others = group == counts.end() ? 0 : group->second - own;
      cost.first += rule.limit > 0 && others >= rule.limit;
    }
    return cost;
  }

  // Null if no destination is cheaper than `from`.
  Destination* Cheapest(std::vector<Destination>& destinations,
                        const Agent& from) const {
    Destination* best = nullptr;
    PlaceCost least = Cost(from);
    for (Destination& each : destinations) {
      if (least == PlaceCost()) break;
      const PlaceCost cost = Cost(each.agent);
      if (cost >= least || !Fits(each, from)) continue;
      best = &each;
      least = cost;
    }
    return best;
  }

  bool Fits(const Destination& to, const Agent& from) const {
    constexpr double kRounding = 0.0005;
    const bool may_change_region =
        std::ranges::count(spec_.constraints, "@region", &Constraint::field) >
        0;
    return !unfit_.contains(to.agent.id) &&
           to.free_cpus + kRounding >= needs_.cpus &&
           to.free_mem + kRounding >= needs_.mem &&
           (may_change_region || to.agent.region.empty() ||
            from.region.empty() || to.agent.region == from.region) &&
           constraints_.Allow(to.agent, spread_,
                              {.instances = spec_.instances});
  }

  void Count(const Agent& agent, int delta) {
    crowding_.Add(agent, delta);
    for (auto& [field, counts] : spread_) {
      const std::string* value = agent.Field(field);
      if (value != nullptr && (counts[*value] += delta) == 0)
        counts.erase(*value);
    }
  }

  const RunSpec& spec_;
  const std::vector<SpreadRule> rules_;
  const Constraints constraints_;
  const ResourceSpec needs_;
  std::set<std::string> unfit_;  // The agents that cannot run the image.
  Spread spread_;
  Crowding crowding_;
  std::vector<const Instance*> movable_;  // In the order of killSelection.
};

}  // namespace

std::string DescribeImbalance(const InstanceSet& instances,
                              const RunSpec& spec) {
  for (const SpreadRule& rule : SpreadRulesOf(spec)) {
    const std::map<std::string, int>& counts =
        instances.spread().at(rule.field);
    if (counts.empty()) continue;
    const auto [least, most] = std::ranges::minmax_element(
        counts, {}, &std::pair<const std::string, int>::second);
    const int fewest = std::ssize(counts) < rule.groups ? 0 : least->second;
    if (most->second <= (rule.limit > 0 ? rule.limit : fewest + 1)) continue;
    return absl::StrCat(most->second, " of ", spec.instances,
                        " instances have the ", rule.field, " ", most->first,
                        " despite ", rule.name);
  }
  return "";
}

std::vector<PlannedMove> PlanRebalance(const InstanceSet& instances,
                                       const RunSpec& spec,
                                       std::vector<Destination>& destinations,
                                       const AgentTable* agents) {
  return Rebalancer(instances, spec).Plan(destinations, agents);
}

}  // namespace quorate::marathon
