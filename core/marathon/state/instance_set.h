// The instances of one app or pod, indexed so that counting them, choosing one
// to kill and evaluating a constraint need no scan.

#ifndef QUORATE_CORE_MARATHON_STATE_INSTANCE_SET_H_
#define QUORATE_CORE_MARATHON_STATE_INSTANCE_SET_H_

#include <array>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/instance.h"

namespace quorate::marathon {

// Whether an instance has the configuration that is being launched.
enum class Config { kOutdated, kCurrent };

// For each constraint field, the number of instances with each value.
using Spread = std::map<std::string, std::map<std::string, int>>;

// The instances of one app or pod on one agent, without those that stop.
struct AgentShare {
  AgentPtr agent;
  int current = 0;
  int outdated = 0;
  int departing = 0;  // Inactive or evacuating; not in the other counts.
};

class InstanceSet {
 public:
  struct OldestFirst {
    bool operator()(const Instance* a, const Instance* b) const;
  };
  // tidy-allow(pointer-order): OldestFirst compares launch times and ids
  using Bucket = std::set<Instance*, OldestFirst>;
  using ById = std::map<std::string, Instance, std::less<>>;

  InstanceSet() = default;
  InstanceSet(const InstanceSet&) = delete;
  InstanceSet& operator=(const InstanceSet&) = delete;

  // Selects the configuration that counts as current; null selects none. Takes
  // linear time if the configuration changes.
  void SetCurrent(const RunSpecPtr& spec);
  bool IsCurrent(const Instance& instance) const;

  // The reference stays valid until Remove.
  Instance& Add(Instance instance);
  void Remove(const Instance& instance);
  // Applies `change` to a member. Members must not be changed in any other way.
  void Update(Instance& instance, const std::function<void()>& change);

  const ById& all() const { return all_; }
  Instance* Find(absl::string_view id);
  const Instance* Find(absl::string_view id) const;

  const Bucket& bucket(Config config, Availability availability) const;
  int Count(Config config, Availability availability) const;
  int Count(Availability availability) const;
  int Live(Config config) const;
  int Live() const;

  // Covers the current instances that are neither inactive nor evacuating, and
  // the fields of the current constraints.
  const Spread& spread() const { return spread_; }
  // Where the outdated instances run.
  const Spread& outdated_spread() const { return outdated_spread_; }
  // By agent id.
  const std::map<std::string, AgentShare>& shares() const { return shares_; }

 private:
  static constexpr size_t kAvailabilities = 7;

  void Index(Instance& instance, int delta);
  void CountShare(const Instance& instance, int delta);

  RunSpecPtr current_;
  ById all_;
  std::array<std::array<Bucket, kAvailabilities>, 2> buckets_;
  Spread spread_;
  Spread outdated_spread_;
  std::map<std::string, AgentShare> shares_;
};

// Like InstanceSet::spread for any configuration, but takes linear time.
Spread SpreadOf(const InstanceSet& instances, const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_INSTANCE_SET_H_
