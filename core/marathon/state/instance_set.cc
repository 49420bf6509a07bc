#include "core/marathon/state/instance_set.h"

#include <glog/logging.h>

#include <tuple>
#include <utility>

namespace quorate::marathon {

bool InstanceSet::OldestFirst::operator()(const Instance* a,
                                          const Instance* b) const {
  return std::tie(a->staged_at, a->id) < std::tie(b->staged_at, b->id);
}

void InstanceSet::SetCurrent(const RunSpecPtr& spec) {
  if (spec && current_ && spec->config == current_->config) {
    current_ = spec;
    return;
  }
  current_ = spec;
  buckets_ = {};
  spread_.clear();
  shares_.clear();
  if (spec) {
    for (const Constraint& constraint : spec->constraints) {
      spread_.try_emplace(constraint.field);
    }
  }
  outdated_spread_ = spread_;
  for (auto& [id, instance] : all_) Index(instance, +1);
}

bool InstanceSet::IsCurrent(const Instance& instance) const {
  return current_ && instance.spec->config == current_->config;
}

Instance& InstanceSet::Add(Instance instance) {
  std::string id = instance.id;
  const auto [it, added] = all_.emplace(std::move(id), std::move(instance));
  CHECK(added) << it->first;
  Index(it->second, +1);
  return it->second;
}

void InstanceSet::Remove(const Instance& instance) {
  const auto it = all_.find(instance.id);
  CHECK(it != all_.end());
  Index(it->second, -1);
  all_.erase(it);
}

void InstanceSet::Update(Instance& instance,
                         const std::function<void()>& change) {
  Index(instance, -1);
  change();
  Index(instance, +1);
}

Instance* InstanceSet::Find(absl::string_view id) {
  const auto it = all_.find(id);
  return it == all_.end() ? nullptr : &it->second;
}

const Instance* InstanceSet::Find(absl::string_view id) const {
  const auto it = all_.find(id);
  return it == all_.end() ? nullptr : &it->second;
}

const InstanceSet::Bucket& InstanceSet::bucket(
    Config config, Availability availability) const {
  return buckets_[static_cast<size_t>(config)]
                 [static_cast<size_t>(availability)];
}

int InstanceSet::Count(Config config, Availability availability) const {
  return static_cast<int>(bucket(config, availability).size());
}

int InstanceSet::Count(Availability availability) const {
  return Count(Config::kOutdated, availability) +
         Count(Config::kCurrent, availability);
}

int InstanceSet::Live(Config config) const {
  return Count(config, Availability::kFailing) +
         Count(config, Availability::kPending) +
         Count(config, Availability::kUnconfirmed) +
         Count(config, Availability::kAvailable);
}

int InstanceSet::Live() const {
  return Live(Config::kOutdated) + Live(Config::kCurrent);
}

void InstanceSet::Index(Instance& instance, int delta) {
  const bool current = IsCurrent(instance);
  const Config config = current ? Config::kCurrent : Config::kOutdated;
  Bucket& members = buckets_[static_cast<size_t>(config)]
                            [static_cast<size_t>(instance.availability())];
  if (delta > 0) {
    members.insert(&instance);
  } else {
    CHECK_EQ(members.erase(&instance), 1u)
        << instance.id << " was changed outside Update";
  }
  if (!instance.decommissioned) CountShare(instance, delta);
  if (instance.inactive || instance.evacuating) return;
  for (auto& [field, counts] : current ? spread_ : outdated_spread_) {
    const std::string* value = instance.agent->Field(field);
    if (value != nullptr && (counts[*value] += delta) == 0) {
      counts.erase(*value);
    }
  }
}

void InstanceSet::CountShare(const Instance& instance, int delta) {
  const auto [it, added] = shares_.try_emplace(instance.agent->id);
  AgentShare& share = it->second;
  if (added) share.agent = instance.agent;
  if (instance.evacuating ||
      instance.availability() == Availability::kInactive) {
    share.departing += delta;
  } else {
    (IsCurrent(instance) ? share.current : share.outdated) += delta;
  }
  if (share.current + share.outdated + share.departing == 0) shares_.erase(it);
}

Spread SpreadOf(const InstanceSet& instances, const RunSpec& spec) {
  Spread spread;
  for (const Constraint& constraint : spec.constraints) {
    spread.try_emplace(constraint.field);
  }
  for (auto& [field, counts] : spread) {
    for (const auto& [id, instance] : instances.all()) {
      const std::string* value = instance.agent->Field(field);
      if (value != nullptr && !instance.inactive && !instance.evacuating &&
          instance.spec->config == spec.config) {
        ++counts[*value];
      }
    }
  }
  return spread;
}

}  // namespace quorate::marathon
