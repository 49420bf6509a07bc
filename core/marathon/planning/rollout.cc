#include "core/marathon/planning/rollout.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>

#include "core/base/mutation.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/planning/indexes.h"
#include "core/marathon/state/replicas.h"
#include "core/marathon/state/suspects.h"

namespace quorate::marathon {
namespace {

// 100 * 0.07 is slightly more than 7 in floating point.
constexpr double kEpsilon = 1e-9;

// Ranking all instances at each step of a larger upgrade would take quadratic
// time, and so many do not end up on one host by the order of kills.
constexpr size_t kMaxBalancedUpgrade = 100;

using Victims = std::vector<Instance*>;

// Appends up to `limit` instances of `bucket`, in the order of killSelection.
// Returns how many.
int Take(const InstanceSet::Bucket& bucket, KillSelection selection, int limit,
         Victims& victims) {
  const int count = std::clamp(limit, 0, static_cast<int>(bucket.size()));
  if (selection == KillSelection::kOldestFirst) {
    std::copy_n(bucket.begin(), count, std::back_inserter(victims));
  } else {
    std::copy_n(bucket.rbegin(), count, std::back_inserter(victims));
  }
  return count;
}

// Like Take, but takes from the largest groups of the first GROUP_BY
// constraint, then from the most crowded hosts, zones and racks, so that the
// rest stays spread. The instances in `staying` count toward that too.
void TakeBalanced(const InstanceSet::Bucket& bucket, const RunSpec& spec,
                  int limit, Victims& victims,
                  const InstanceSet::Bucket& staying = {}) {
  if (limit <= 0) return;
  std::vector<std::string> fields = {"hostname", "@zone", "rack"};
  // OLDEST_FIRST is not the default, so the user has asked for that order.
  if (spec.kill_selection == KillSelection::kOldestFirst ||
      Mutated(NamedBug("marathon.instances_gather")))
    fields.clear();
  const auto group_by = std::ranges::find(
      spec.constraints, Constraint::Op::kGroupBy, &Constraint::op);
  if (group_by != spec.constraints.end())
    fields.insert(fields.begin(), group_by->field);
  // An instance's rank is the sizes of its groups at the time when it is taken.
  using Rank = std::vector<int>;
  std::vector<std::map<std::string, int>> sizes(fields.size());
  const auto count = [&](const Instance* instance) {
    Rank rank(fields.size());
    for (size_t i = 0; i < fields.size(); ++i) {
      if (const std::string* value = instance->agent->Field(fields[i]))
        rank[i] = ++sizes[i][*value];
    }
    return rank;
  };
  for (const Instance* instance : staying) count(instance);
  Victims ordered;
  Take(bucket, spec.kill_selection, static_cast<int>(bucket.size()), ordered);
  std::vector<std::pair<Rank, Instance*>> ranked;
  for (Instance* instance : std::views::reverse(ordered)) {
    ranked.emplace_back(count(instance), instance);
  }
  std::ranges::stable_sort(ranked, {}, &std::pair<Rank, Instance*>::first);
  for (; limit > 0 && !ranked.empty(); --limit, ranked.pop_back()) {
    victims.push_back(ranked.back().second);
  }
}

// Like TakeBalanced, but if the instances have several values of a CLUSTER
// constraint, it takes from the smallest groups, so that they end up together.
void TakeStraysFirst(const InstanceSet::Bucket& bucket, const RunSpec& spec,
                     int limit, Victims& victims) {
  const auto cluster = std::ranges::find(
      spec.constraints, Constraint::Op::kCluster, &Constraint::op);
  if (cluster == spec.constraints.end() || limit <= 0) {
    return TakeBalanced(bucket, spec, limit, victims);
  }
  const auto value_of = [&](const Instance* instance) {
    const std::string* value = instance->agent->Field(cluster->field);
    return value ? *value : "";
  };
  std::map<std::string, int> sizes;
  for (const Instance* instance : bucket) ++sizes[value_of(instance)];
  Victims ordered;
  TakeBalanced(bucket, spec, static_cast<int>(bucket.size()), ordered);
  std::ranges::stable_sort(ordered, {}, [&](const Instance* instance) {
    return std::pair(sizes.at(value_of(instance)), value_of(instance));
  });
  std::copy_n(ordered.begin(), std::min<size_t>(limit, ordered.size()),
              std::back_inserter(victims));
}

// Appends up to `limit` of `ordered`, but first those that share their slot, as
// one that has returned does with its replacement. Otherwise a name would be
// lost. `holders` counts the instances in each slot.
void TakeTwinsFirst(const Victims& ordered, std::map<int, int> holders,
                    int limit, Victims& victims) {
  Victims twins;
  Victims others;
  for (Instance* instance : ordered)
    (--holders[instance->slot] > 0 ? twins : others).push_back(instance);
  twins.insert(twins.end(), others.begin(), others.end());
  std::copy_n(twins.begin(), std::min<size_t>(limit, twins.size()),
              std::back_inserter(victims));
}

void TakeAvailable(const InstanceSet::Bucket& bucket, const RunSpec& spec,
                   int limit, Victims& victims) {
  if (limit <= 0) return;
  std::map<int, int> holders;
  for (const Instance* instance : bucket) ++holders[instance->slot];
  if (holders.contains(0) || holders.size() == bucket.size())
    return TakeStraysFirst(bucket, spec, limit, victims);
  Victims ordered;
  TakeStraysFirst(bucket, spec, static_cast<int>(bucket.size()), ordered);
  TakeTwinsFirst(ordered, std::move(holders), limit, victims);
}

// The twin of such an instance may be available. Returns how many it takes.
int TakeUnavailable(const InstanceSet& instances, Config config,
                    Availability availability, const RunSpec& spec, int limit,
                    Victims& victims) {
  const auto& bucket = instances.bucket(config, availability);
  if (limit <= 0 || limit >= std::ssize(bucket))
    return Take(bucket, spec.kill_selection, limit, victims);
  std::map<int, int> holders;
  for (const Availability each : {availability, Availability::kAvailable}) {
    for (const Instance* instance : instances.bucket(config, each))
      ++holders[instance->slot];
  }
  Victims ordered;
  Take(bucket, spec.kill_selection, static_cast<int>(bucket.size()), ordered);
  TakeTwinsFirst(ordered, std::move(holders), limit, victims);
  return limit;
}

// An instance that is starting may have the only claim to its slot. So where
// available ones share a slot, the choice waits until it can take over.
int ExcessToPostpone(const InstanceSet& instances, Config config) {
  const int starting = instances.Count(config, Availability::kPending) +
                       instances.Count(config, Availability::kUnconfirmed);
  if (starting == 0) return 0;
  std::set<int> slots;
  int twins = 0;
  for (const Instance* each :
       instances.bucket(config, Availability::kAvailable)) {
    if (each->slot > 0 && !slots.insert(each->slot).second) ++twins;
  }
  return std::min(twins, starting);
}

// Chooses the instances beyond `wanted`, the least useful ones first.
void ChooseExcess(const InstanceSet& instances, const RunSpec& spec, int wanted,
                  std::initializer_list<Config> configs, Victims& victims) {
  if (IsIndexed(spec)) {
    if (const auto chosen =
            ChooseExcessByIndex(instances, spec, wanted, configs)) {
      victims.insert(victims.end(), chosen->begin(), chosen->end());
      return;
    }
  }
  int excess = -wanted;
  int spare = -wanted;  // Available instances that are not needed.
  for (const Config config : configs) {
    excess += instances.Live(config);
    spare += instances.Count(config, Availability::kAvailable);
  }
  if (excess <= 0) return;
  // One that moves must not displace its own replacement after a failover.
  for (const Config config : configs) {
    excess -= static_cast<int>(
        std::ranges::count(instances.bucket(config, Availability::kUnconfirmed),
                           true, &Instance::evacuating));
    excess -= ExcessToPostpone(instances, config);
  }
  if (excess <= 0) return;
  for (const Availability availability :
       {Availability::kFailing, Availability::kPending,
        Availability::kUnconfirmed}) {
    // An unconfirmed instance may be one of the few that work.
    if (availability == Availability::kUnconfirmed && spare < 0) return;
    for (const Config config : configs) {
      excess -= TakeUnavailable(instances, config, availability, spec, excess,
                                victims);
    }
  }
  for (const Config config : configs) {
    const auto& bucket = instances.bucket(config, Availability::kAvailable);
    TakeAvailable(bucket, spec, excess, victims);
    excess -= static_cast<int>(bucket.size());
  }
}

// Like Take, for instances that have successors.
int TakeReplaced(const InstanceSet& instances, const RunSpec& spec,
                 const InstanceSet::Bucket& bucket, int limit,
                 Victims& victims) {
  return IsIndexed(spec) || HasPrimaryCheck(spec)
             ? TakeReplacedFirst(instances, spec, bucket, limit, victims)
             : Take(bucket, spec.kill_selection, limit, victims);
}

// Replicas that have never been healthy may need each other's new version to
// form a quorum, so they do not take turns.
bool TakeNeverHealthy(const InstanceSet& instances, Victims& victims) {
  for (const Availability availability :
       {Availability::kFailing, Availability::kPending}) {
    for (Instance* each : instances.bucket(Config::kOutdated, availability)) {
      if (!each->PassesChecks() &&
          std::ranges::none_of(each->tasks.front().health,
                               [](const HealthResult& result) {
                                 return result.first_success.has_value();
                               }))
        victims.push_back(each);
    }
  }
  return !victims.empty();
}

// Chooses the outdated instances that the minimum capacity can do without.
void ChooseOutdated(const InstanceSet& instances, const RunSpec& spec,
                    Victims& victims) {
  const int minimum = Mutated(Bug::kMarathonIgnoresMinimumHealth)
                          ? 0
                          : CapacityOf(spec).minimum_healthy;
  const auto take = [&](Availability availability, int limit) {
    return TakeReplaced(instances, spec,
                        instances.bucket(Config::kOutdated, availability),
                        limit, victims);
  };
  const bool has_replicas = HasReplicaVolumes(spec);
  if (has_replicas && TakeNeverHealthy(instances, victims)) return;
  // An old instance that is not available may be about to recover, so it goes
  // only when an available new one has taken its place.
  int surplus = instances.Count(Config::kCurrent, Availability::kAvailable) +
                instances.Live(Config::kOutdated) - minimum;
  surplus -= take(Availability::kFailing, surplus);
  surplus -= take(Availability::kPending, surplus);
  const int spare = (has_replicas ? CountDependable(instances)
                                  : instances.Count(Availability::kAvailable)) -
                    minimum;
  if (spare < 0) return;
  // One that returned after the upgrade could displace a new instance.
  if (instances.Count(Config::kCurrent, Availability::kAvailable) >=
      spec.instances) {
    take(Availability::kInactive,
         instances.Count(Config::kOutdated, Availability::kInactive));
  }
  take(Availability::kUnconfirmed, surplus);
  if (instances.all().size() > kMaxBalancedUpgrade || IsIndexed(spec) ||
      HasPrimaryCheck(spec)) {
    take(Availability::kAvailable, spare);
    return;
  }
  TakeBalanced(instances.bucket(Config::kOutdated, Availability::kAvailable),
               spec, spare, victims,
               instances.bucket(Config::kCurrent, Availability::kAvailable));
}

// Like an outdated instance, one that leaves its agent goes as soon as the
// minimum capacity can do without it.
void ChooseLeaving(const InstanceSet& instances, const RunSpec& spec,
                   Victims& victims) {
  int spare = instances.Count(Availability::kAvailable) +
              instances.Count(Availability::kLeaving) -
              CapacityOf(spec).minimum_healthy;
  for (const Config config : {Config::kOutdated, Config::kCurrent}) {
    spare -= TakeReplaced(instances, spec,
                          instances.bucket(config, Availability::kLeaving),
                          spare, victims);
  }
}

// How many more instances the maximum capacity allows; may be negative.
int Room(const InstanceSet& instances, const RunSpec& spec) {
  return CapacityOf(spec).maximum - instances.Live() -
         CountSuspects(instances) - instances.Count(Availability::kStopping) -
         instances.Count(Availability::kLeaving);
}

}  // namespace

bool OutgrowsItsStrategy(const RunSpec& spec, int declared_replicas) {
  return PoliciesOf(spec).joins_project && declared_replicas == 1 &&
         spec.instances > 1 && spec.upgrade.minimum_health_capacity == 0;
}

Capacity CapacityOf(const RunSpec& spec) {
  if (IsSoleWriter(spec))
    return {.minimum_healthy = 0, .maximum = spec.instances};
  const double count = spec.instances;
  Capacity capacity{
      .minimum_healthy = static_cast<int>(
          std::ceil(count * spec.upgrade.minimum_health_capacity - kEpsilon)),
      .maximum = static_cast<int>(std::floor(
          count * (1 + spec.upgrade.maximum_over_capacity) + kEpsilon))};
  if (spec.instances > 0 && capacity.minimum_healthy == capacity.maximum) {
    if (HasPersistentVolumes(spec) || HasReplicaVolumes(spec)) {
      --capacity.minimum_healthy;
    } else {
      ++capacity.maximum;
    }
  }
  return capacity;
}

int LaunchesNeeded(const InstanceSet& instances, const RunSpec& spec,
                   Mode mode) {
  const int missing = spec.instances - (mode == Mode::kReplace
                                            ? instances.Live(Config::kCurrent)
                                            : instances.Live());
  if (Mutated(Bug::kMarathonIgnoresOverCapacity)) return std::max(0, missing);
  return std::max(0, std::min(missing, Room(instances, spec)));
}

std::vector<Instance*> ChooseKills(const InstanceSet& instances,
                                   const RunSpec* spec, Mode mode) {
  Victims victims;
  if (spec == nullptr || spec->instances == 0) {
    for (const Config config : {Config::kOutdated, Config::kCurrent}) {
      for (const Availability availability :
           {Availability::kFailing, Availability::kPending,
            Availability::kUnconfirmed, Availability::kAvailable,
            Availability::kInactive, Availability::kLeaving}) {
        std::ranges::copy(instances.bucket(config, availability),
                          std::back_inserter(victims));
      }
    }
  } else if (Instance* next = HasReplicaVolumes(*spec)
                                  ? NextScaledAway(instances, *spec)
                                  : nullptr) {
    if (!next->decommissioned) victims.push_back(next);
  } else if (mode == Mode::kMaintain) {
    ChooseExcess(instances, *spec, spec->instances,
                 {Config::kOutdated, Config::kCurrent}, victims);
  } else {
    // One kind at a time: ChooseOutdated counts on the current instances.
    ChooseExcess(instances, *spec, spec->instances, {Config::kCurrent},
                 victims);
    if (victims.empty()) ChooseOutdated(instances, *spec, victims);
  }
  if (spec != nullptr && victims.empty())
    ChooseLeaving(instances, *spec, victims);
  return victims;
}

Hold HoldOf(const RunSpec& spec, const RunSpec& stable) {
  const int canaries = Mutated(Bug::kMarathonIgnoresOverCapacity)
                           ? spec.instances
                           : CanaryPolicyOf(spec).instances;
  return {.canaries = canaries,
          .stable =
              std::min(stable.instances, CapacityOf(spec).maximum - canaries)};
}

Hold LaunchesNeeded(const InstanceSet& instances, const RunSpec& spec,
                    Hold hold) {
  const auto fitting = [&](int missing) {
    return std::max(0, std::min(missing, Room(instances, spec)));
  };
  // A canary that moves is replaced only after it has stopped serving.
  return {.canaries = fitting(
              hold.canaries - instances.Live(Config::kCurrent) -
              instances.Count(Config::kCurrent, Availability::kLeaving)),
          .stable = fitting(hold.stable - instances.Live(Config::kOutdated))};
}

std::vector<Instance*> ChooseKills(const InstanceSet& instances,
                                   const RunSpec& spec, Hold hold) {
  Victims victims;
  ChooseExcess(instances, spec, hold.canaries, {Config::kCurrent}, victims);
  const int surplus = instances.Live(Config::kOutdated) - hold.stable;
  if (victims.empty() && surplus > 0) {
    ChooseOutdated(instances, spec, victims);
    victims.resize(std::min<size_t>(victims.size(), surplus));
  }
  if (victims.empty()) ChooseLeaving(instances, spec, victims);
  return victims;
}

bool HasConverged(const InstanceSet& instances, const RunSpec& spec,
                  Mode mode) {
  if (mode == Mode::kReplace && instances.Live(Config::kOutdated) > 0) {
    return false;
  }
  return instances.Live() == spec.instances &&
         instances.Count(Availability::kAvailable) == spec.instances &&
         instances.Count(Availability::kStopping) == 0;
}

}  // namespace quorate::marathon
