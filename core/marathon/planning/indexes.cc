#include "core/marathon/planning/indexes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/mutation.h"
#include "core/marathon/state/replicas.h"
#include "core/marathon/state/slots.h"

namespace quorate::marathon {
namespace {

// How firmly an instance holds its index against a new one.
enum class IndexClaim { kNone, kEnding, kLeaving, kOtherConfig, kSameConfig };

IndexClaim IndexClaimOf(const Instance& instance, const RunSpec& launched) {
  if (instance.decommissioned || instance.inactive) return IndexClaim::kEnding;
  if (instance.evacuating) return IndexClaim::kLeaving;
  return instance.spec->config == launched.config ? IndexClaim::kSameConfig
                                                  : IndexClaim::kOtherConfig;
}

// The live instances, the most useful ones first.
std::vector<Instance*> ByUsefulness(const InstanceSet& instances,
                                    std::initializer_list<Config> configs) {
  using enum Availability;
  std::vector<Instance*> live;
  for (const Availability state :
       {kAvailable, kUnconfirmed, kPending, kFailing}) {
    for (const Config config : configs) {
      for (Instance* each : instances.bucket(config, state)) {
        // One that moves must not displace its replacement after a failover.
        if (state != kUnconfirmed || !each->evacuating) live.push_back(each);
      }
    }
  }
  return live;
}

}  // namespace

int NextIndex(const State& state, const RunSpec& spec, const std::string& id) {
  if (HasPersistentVolumes(spec)) {
    std::set<int> taken;
    for (const Reservation* each : state.ReservationsOf(spec.id)) {
      if (each->id == id && each->index > 0) return each->index;
      taken.insert(each->index);
    }
    int index = 1;
    while (taken.contains(index)) ++index;
    return index;
  }
  const InstanceSet& instances = state.FindWorkload(spec.id)->instances;
  if (Mutated(NamedBug("marathon.index_is_a_count")))
    return std::min(spec.instances, instances.Live(Config::kCurrent) + 1);
  std::vector<IndexClaim> claims(spec.instances);
  for (const auto& [other_id, other] : instances.all()) {
    if (other.index < 1 || other.index > spec.instances) continue;
    IndexClaim& claim = claims[other.index - 1];
    claim = std::max(claim, IndexClaimOf(other, spec));
  }
  // Such an index is launched only on the agent that has its changed files.
  for (const auto& [index, home] : VacantHomes(*state.FindWorkload(spec.id))) {
    if (index >= 1 && index <= spec.instances)
      claims[index - 1] = IndexClaim::kSameConfig;
  }
  return 1 +
         static_cast<int>(std::ranges::min_element(claims) - claims.begin());
}

std::optional<std::vector<Instance*>> ChooseExcessByIndex(
    const InstanceSet& instances, const RunSpec& spec, int wanted,
    std::initializer_list<Config> configs) {
  if (Mutated(NamedBug("marathon.index_is_a_count"))) return std::nullopt;
  std::vector<Instance*> victims;
  std::map<int, Instance*, std::greater<>> holders;
  for (Instance* each : ByUsefulness(instances, configs)) {
    if (each->index == 0) return std::nullopt;
    const auto [holder, added] = holders.emplace(each->index, each);
    // An unconfirmed holder may turn out to be gone.
    if (!added && holder->second->availability() != Availability::kUnconfirmed)
      victims.push_back(each);
  }
  // A resident instance cannot take a lower index, which has other volumes.
  const bool is_resident = HasPersistentVolumes(spec);
  int64_t excess = std::ssize(holders) - wanted;
  for (const auto& [index, holder] : holders) {
    if (excess-- <= 0 && (is_resident || index <= spec.instances)) break;
    victims.push_back(holder);
  }
  return victims;
}

Instance* NextScaledAway(const InstanceSet& instances, const RunSpec& spec) {
  const auto configs = {Config::kOutdated, Config::kCurrent};
  std::vector<Instance*> beyond = ByUsefulness(instances, configs);
  for (const Config config : configs) {
    const auto& stopping = instances.bucket(config, Availability::kStopping);
    beyond.insert(beyond.end(), stopping.begin(), stopping.end());
  }
  std::erase_if(beyond, [&](const Instance* each) {
    return each->index <= spec.instances;
  });
  if (beyond.empty()) return nullptr;
  const Instance* const primary = PrimaryOf(instances);
  return std::ranges::max(beyond, {}, [&](const Instance* each) {
    return std::tuple(each->decommissioned, each != primary, each->index);
  });
}

bool StopsNeededIndex(const InstanceSet& instances, const RunSpec& spec) {
  using enum Availability;
  const auto victims = ChooseExcessByIndex(
      instances, spec, spec.instances, {Config::kOutdated, Config::kCurrent});
  if (!victims) return false;
  const auto stopped =
      std::ranges::count_if(*victims, [](const Instance* each) {
        return each->availability() == kAvailable ||
               each->availability() == kUnconfirmed;
      });
  const int working = instances.Count(kAvailable) +
                      instances.Count(kUnconfirmed) + instances.Count(kLeaving);
  return stopped > 0 && working - stopped < spec.instances;
}

int TakeReplacedFirst(const InstanceSet& instances, const RunSpec& spec,
                      const InstanceSet::Bucket& bucket, int limit,
                      std::vector<Instance*>& victims) {
  const int count = std::clamp(limit, 0, static_cast<int>(bucket.size()));
  if (count == 0) return 0;
  std::set<int> replaced;
  for (const Instance* each :
       instances.bucket(Config::kCurrent, Availability::kAvailable))
    replaced.insert(each->index);
  const Instance* const primary = PrimaryOf(instances);
  std::vector<Instance*> ordered(bucket.begin(), bucket.end());
  std::ranges::stable_sort(ordered, {}, [&](const Instance* each) {
    const bool is_needed =
        each->index <= spec.instances && !replaced.contains(each->index);
    return std::tuple(each == primary && (is_needed || each->index == 0),
                      is_needed, each->index);
  });
  victims.insert(victims.end(), ordered.begin(), ordered.begin() + count);
  return count;
}

}  // namespace quorate::marathon
