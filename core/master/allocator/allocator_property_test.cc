// Properties of the allocator with drawn clusters, roles, weights and quotas.

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/master/allocator/allocator.h"
#include "io/random.h"

namespace quorate::allocator {
namespace {

Resources Parse(absl::string_view text) { return *Resources::ParseText(text); }

bool IsEnough(const Resources& resources) {
  return resources.Scalar("cpus") >= 0.01 || resources.Scalar("mem") >= 32;
}

std::string ToText(const std::vector<Grant>& grants) {
  std::string text;
  for (const Grant& grant : grants) {
    absl::StrAppend(&text, grant.framework_id, "/", grant.role, "@",
                    grant.agent_id, "=", grant.resources.ToText(), " ");
  }
  return text;
}

// A model of the master's view: agents and their allocations.
class Cluster {
 public:
  struct Agent {
    Resources total;
    bool has_gpus = false;
  };

  void Add(Agent agent) { agents_.push_back(std::move(agent)); }
  void SetTotal(size_t agent, const Resources& total) {
    std::erase_if(held_, [&](const Grant& grant) {
      return grant.agent_id == IdOf(agent);
    });
    agents_[agent].total = total;
  }
  void Take(const Grant& grant) { held_.push_back(grant); }
  // What was taken first, or later.
  void Release(size_t which) { held_.erase(held_.begin() + which); }

  static std::string IdOf(size_t agent) { return absl::StrCat("a", agent); }
  const std::vector<Agent>& agents() const { return agents_; }
  const std::deque<Grant>& held() const { return held_; }

  Resources AvailableOn(size_t agent) const {
    Resources left = agents_[agent].total;
    for (const Grant& grant : held_) {
      if (grant.agent_id == IdOf(agent)) left -= grant.resources;
    }
    return left;
  }

  Supply SupplyOf(size_t agent) const {
    Supply supply{.agent_id = IdOf(agent),
                  .available = AvailableOn(agent),
                  .has_gpus = agents_[agent].has_gpus,
                  .total = agents_[agent].total};
    for (const Grant& grant : held_) {
      if (grant.agent_id != supply.agent_id) continue;
      supply.held.Add(grant.framework_id, grant.role, grant.resources);
    }
    return supply;
  }
  void Show(Allocator& allocator) const {
    for (size_t i = 0; i < agents_.size(); ++i) {
      allocator.SetSupply(SupplyOf(i));
    }
  }

  double Total(absl::string_view name) const {
    double sum = 0;
    for (const Agent& agent : agents_) sum += agent.total.Scalar(name);
    return sum;
  }
  // Reserved to the top-level role or below, or else allocated to it.
  double Consumption(const std::string& role, absl::string_view name) const {
    const std::string below = role + "/";
    double sum = 0;
    for (const Agent& agent : agents_) {
      for (const auto& [to, resources] : agent.total.Reserved()) {
        if (to == role || absl::StartsWith(to, below)) {
          sum += resources.Scalar(name);
        }
      }
    }
    for (const Grant& grant : held_) {
      if (grant.role == role || absl::StartsWith(grant.role, below)) {
        sum += grant.resources.Unreserved().Scalar(name);
      }
    }
    return sum;
  }

 private:
  std::vector<Agent> agents_;
  std::deque<Grant> held_;
};

Resources DrawTotal(io::Random& random) {
  const uint64_t cpus = random.Below(5);
  const uint64_t mem = random.Below(256);
  Resources total = Parse(absl::StrCat("cpus:", cpus, ";mem:", mem));
  if (random.Below(3) == 0) {
    total += Parse(absl::StrCat("cpus(eng):", random.Below(3)));
  }
  if (random.Below(4) == 0) total += Parse("mem(ops/ci):64;ports:[1-9]");
  return total;
}

constexpr const char* kRoles[] = {"*", "eng", "eng/ci", "eng/ci/x", "ops/ci"};

std::vector<Demand> DrawDemands(io::Random& random) {
  std::vector<Demand> demands;
  const uint64_t frameworks = 1 + random.Below(6);
  for (uint64_t i = 0; i < frameworks; ++i) {
    demands.push_back({absl::StrCat("f", i),
                       kRoles[random.Below(std::size(kRoles))],
                       random.Below(3) > 0});
  }
  return demands;
}

Quota DrawQuota(io::Random& random) {
  Quota quota;
  if (random.Below(2) == 0) {
    quota.guarantees["cpus"] = static_cast<int64_t>(random.Below(5000));
  }
  if (random.Below(2) == 0) {
    quota.limits["cpus"] =
        quota.guarantees["cpus"] + static_cast<int64_t>(random.Below(5000));
  }
  if (random.Below(3) == 0) {
    quota.limits["mem"] = static_cast<int64_t>(random.Below(500'000));
  }
  return quota;
}

// -----------------------------------------------------------------------------
// Order

// Textbook dominant resource fairness: for each part of each agent, it
// recomputes all shares and compares all frameworks.
class Oracle {
 public:
  Oracle(const Cluster& cluster, std::map<std::string, double> weights)
      : cluster_(cluster), weights_(std::move(weights)) {}

  std::vector<Grant> Run(const std::vector<Demand>& demands) {
    std::vector<Grant> grants;
    held_ = {cluster_.held().begin(), cluster_.held().end()};
    for (size_t i = 0; i < cluster_.agents().size(); ++i) {
      Resources left = cluster_.AvailableOn(i);
      while (const Demand* next = Next(demands, i, left)) {
        const Resources taken = left.VisibleTo(next->role);
        left -= taken;
        grants.push_back(
            {next->framework_id, next->role, Cluster::IdOf(i), taken});
        held_.push_back(grants.back());
        ++grants_;
        for (const std::string& name : PathOf(*next)) served_[name] = grants_;
      }
    }
    return grants;
  }

 private:
  using Place = std::tuple<double, int, std::string>;

  // "eng", "eng/ci", "eng/ci/.", "eng/ci/./f1".
  static std::vector<std::string> PathOf(const Demand& demand) {
    std::vector<std::string> path;
    for (size_t i = 0; i < demand.role.size(); ++i) {
      if (demand.role[i] == '/') path.push_back(demand.role.substr(0, i));
    }
    path.push_back(demand.role);
    path.push_back(demand.role + "/.");
    path.push_back(absl::StrCat(demand.role, "/./", demand.framework_id));
    return path;
  }

  double ShareOf(const std::string& name) const {
    double cpus = 0, mem = 0;
    for (const Grant& grant : held_) {
      const auto path = PathOf({grant.framework_id, grant.role});
      if (std::count(path.begin(), path.end(), name) == 0) continue;
      cpus += grant.resources.Scalar("cpus");
      mem += grant.resources.Scalar("mem");
    }
    const double all_cpus = cluster_.Total("cpus");
    const double all_mem = cluster_.Total("mem");
    const auto weight = weights_.find(name);
    return std::max(all_cpus > 0 ? cpus / all_cpus : 0,
                    all_mem > 0 ? mem / all_mem : 0) /
           (weight == weights_.end() ? 1 : weight->second);
  }

  const Demand* Next(const std::vector<Demand>& demands, size_t agent,
                     const Resources& left) {
    const Demand* next = nullptr;
    std::vector<Place> first;
    for (const Demand& demand : demands) {
      if (!IsEnough(left.VisibleTo(demand.role))) continue;
      if (cluster_.agents()[agent].has_gpus && !demand.takes_gpus) continue;
      std::vector<Place> places;
      for (const std::string& name : PathOf(demand)) {
        places.emplace_back(ShareOf(name), served_[name], name);
      }
      if (next != nullptr && first < places) continue;
      next = &demand;
      first = std::move(places);
    }
    return next;
  }

  const Cluster& cluster_;
  const std::map<std::string, double> weights_;
  std::vector<Grant> held_;
  int grants_ = 0;
  std::map<std::string, int> served_;  // By which of these last.
};

TEST(AllocatorPropertyTest, OrderIsThatOfTheOracle) {
  size_t granted = 0;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    io::SeededRandom random(seed);
    Cluster cluster;
    for (uint64_t i = 1 + random.Below(8); i > 0; --i) {
      cluster.Add({DrawTotal(random), random.Below(4) == 0});
    }
    const std::vector<Demand> demands = DrawDemands(random);
    Allocator allocator({});
    std::map<std::string, double> weights;
    for (const char* role : {"eng", "eng/ci", "*"}) {
      if (random.Below(2) == 0) continue;
      weights[role] = static_cast<double>(1 + random.Below(8)) / 2;
      allocator.SetWeight(role, weights[role]);
    }
    Oracle oracle(cluster, weights);
    for (int round = 0; round < 5; ++round) {
      cluster.Show(allocator);
      const std::vector<Grant> grants = allocator.Run(demands, io::Instant());
      ASSERT_EQ(ToText(grants), ToText(oracle.Run(demands)))
          << "seed " << seed << " round " << round;
      for (const Grant& grant : grants) cluster.Take(grant);
      granted += grants.size();
      for (size_t i = random.Below(5); i > 0 && !cluster.held().empty(); --i) {
        cluster.Release(random.Below(cluster.held().size()));
      }
    }
  }
  EXPECT_GT(granted, 1000);
}

// With as many equal agents as one likes, shares by weight are never further
// apart than one agent.
TEST(AllocatorPropertyTest, NoFrameworkIsAheadByMoreThanOneAgent) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    io::SeededRandom random(seed);
    Allocator allocator({});
    std::vector<Demand> demands;
    std::map<std::string, double> weights;
    for (uint64_t i = 2 + random.Below(6); i > 0; --i) {
      const std::string role = absl::StrCat("r", i);
      demands.push_back({absl::StrCat("f", i), role});
      weights[role] = static_cast<double>(1 + random.Below(4));
      allocator.SetWeight(role, weights[role]);
    }
    Cluster cluster;
    std::map<std::string, double> agents_of;
    for (int round = 0; round < 10; ++round) {
      for (uint64_t i = random.Below(9); i > 0; --i) {
        cluster.Add({Parse("cpus:1;mem:64")});
      }
      cluster.Show(allocator);
      for (const Grant& grant : allocator.Run(demands, io::Instant())) {
        cluster.Take(grant);
        agents_of[grant.role] += 1;
      }
      for (const auto& [one, weight] : weights) {
        for (const auto& [other, other_weight] : weights) {
          ASSERT_LE((agents_of[one] - 1) / weight,
                    agents_of[other] / other_weight)
              << "seed " << seed << ": " << one << " and " << other;
        }
      }
    }
  }
}

// -----------------------------------------------------------------------------
// Quota

constexpr const char* kTopLevel[] = {"*", "eng", "ops"};
constexpr const char* kNames[] = {"cpus", "mem"};

double ValueOr(const Scalars& scalars, const std::string& name,
               double otherwise) {
  const auto value = scalars.find(name);
  return value == scalars.end() ? otherwise
                                : static_cast<double>(value->second) / 1000;
}

// Grants are disjoint parts of what is there; no grant takes a role above its
// limit, and consumption is what the test counts.
TEST(AllocatorPropertyTest, LimitsAreNeverExceeded) {
  int at_limit = 0;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    io::SeededRandom random(seed);
    Cluster cluster;
    for (uint64_t i = 1 + random.Below(8); i > 0; --i) {
      cluster.Add({DrawTotal(random)});
    }
    const std::vector<Demand> demands = DrawDemands(random);
    Allocator allocator({});
    std::map<std::string, Quota> quotas;
    for (const char* role : kTopLevel) {
      quotas[role] = DrawQuota(random);
      allocator.SetQuota(role, quotas[role]);
    }
    for (int round = 0; round < 5; ++round) {
      cluster.Show(allocator);
      for (const Grant& grant : allocator.Run(demands, io::Instant())) {
        const std::string top(TopLevel(grant.role));
        cluster.Take(grant);
        for (const char* name : kNames) {
          if (grant.resources.Unreserved().Scalar(name) == 0) continue;
          const double limit = ValueOr(quotas[top].limits, name, 1e9);
          const double consumed = cluster.Consumption(top, name);
          ASSERT_LE(consumed, limit + 1e-6) << "seed " << seed << " " << top;
          at_limit += consumed > limit - 1e-6 ? 1 : 0;
        }
      }
      for (const char* top : kTopLevel) {
        const Scalars consumption = allocator.Consumption(top);
        for (const char* name : kNames) {
          ASSERT_NEAR(ValueOr(consumption, name, 0),
                      cluster.Consumption(top, name), 1e-6)
              << "seed " << seed << " " << top << " " << name;
        }
      }
      if (!cluster.held().empty()) cluster.Release(0);
    }
  }
  EXPECT_GT(at_limit, 100);
}

// Other roles always want more, and arrive first. A role still gets its
// guarantee: the resources were either withheld, or go to it once they are
// free.
TEST(AllocatorPropertyTest, GuaranteesAreMetInTheNextCycle) {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    io::SeededRandom random(seed);
    Cluster cluster;
    for (uint64_t i = 2 + random.Below(8); i > 0; --i) {
      const uint64_t cpus = 1 + random.Below(4);
      const uint64_t mem = 128 * (1 + random.Below(4));
      cluster.Add({Parse(absl::StrCat("cpus:", cpus, ";mem:", mem))});
    }
    Allocator allocator({});
    // Half of all for one, a quarter for the other.
    std::map<std::string, Quota> quotas;
    for (const auto& [role, part] :
         {std::pair("eng", 2), std::pair("ops", 4)}) {
      for (const char* name : kNames) {
        quotas[role].guarantees[name] =
            static_cast<int64_t>(cluster.Total(name) * 1000 / part);
      }
    }
    const bool late = random.Below(2) == 0;
    const auto set_quotas = [&] {
      for (const auto& [role, quota] : quotas) allocator.SetQuota(role, quota);
    };
    if (!late) set_quotas();
    std::vector<Demand> demands = {{"f1", "*"}, {"f2", "greedy"}};
    const auto run = [&] {
      cluster.Show(allocator);
      for (const Grant& grant : allocator.Run(demands, io::Instant())) {
        cluster.Take(grant);
      }
    };
    run();
    if (late) {
      // All is taken, and ends one by one.
      set_quotas();
      demands.push_back({"f3", "eng/ci"});
      demands.push_back({"f4", "ops"});
      while (!cluster.held().empty() &&
             cluster.held().front().framework_id < "f3") {
        cluster.Release(0);
        run();
      }
    } else {
      demands.push_back({"f3", "eng/ci"});
      demands.push_back({"f4", "ops"});
      run();
    }
    for (const auto& [role, quota] : quotas) {
      for (const char* name : kNames) {
        ASSERT_GE(cluster.Consumption(role, name) + 1e-6,
                  ValueOr(quota.guarantees, name, 0))
            << "seed " << seed << " " << role << " " << name;
      }
    }
  }
}

// -----------------------------------------------------------------------------
// Runs that look at what has changed

// One that looks at everything, each time, grants the same: `full` is shown all
// agents before each run, `changed` only those that have changed.
class Twins {
 public:
  explicit Twins(uint64_t seed) : random_(seed) {
    for (uint64_t i = 0; i < kAgents; ++i) {
      cluster_.Add({DrawTotal(random_), random_.Below(3) == 0});
      changed_agents_.insert(i);
    }
    for (uint64_t i = 0; i < kFrameworks; ++i)
      wants_[i] = random_.Below(2) == 0;
    has_quotas_ = random_.Below(2) == 0;
  }

  void Step() {
    const uint64_t agent = random_.Below(kAgents);
    const uint64_t framework = random_.Below(kFrameworks);
    const std::string f = absl::StrCat("f", framework);
    const std::string role = kTopLevel[random_.Below(std::size(kTopLevel))];
    switch (random_.Below(10)) {
      case 0:
        changed_agents_.insert(agent);
        return cluster_.SetTotal(agent, DrawTotal(random_));
      case 1:
        wants_[framework] = !wants_[framework];
        return;
      case 2:
        return Both([&](Allocator& one) { one.Revive(f, RoleOf(framework)); });
      case 3:
        return Both([&](Allocator& one) { one.ForgetFramework(f); });
      case 4:
        return Both(
            [&](Allocator& one) { one.ForgetAgent(Cluster::IdOf(agent)); });
      case 5:
        takes_gpus_[framework] = !takes_gpus_[framework];
        return;
      case 6: {
        if (!has_quotas_) return;
        const Quota quota =
            random_.Below(3) == 0 ? Quota() : DrawQuota(random_);
        return Both([&](Allocator& one) { one.SetQuota(role, quota); });
      }
      case 7: {
        const double weight = static_cast<double>(1 + random_.Below(3));
        return Both([&](Allocator& one) { one.SetWeight(role, weight); });
      }
      default:
        now_ += std::chrono::milliseconds(random_.Below(3000));
        return;
    }
  }

  // Grants of both. Some of them are given back, refused or used.
  std::pair<std::string, std::string> Run() {
    std::vector<Demand> demands;
    for (uint64_t i = 0; i < kFrameworks; ++i) {
      if (!wants_[i]) continue;
      demands.push_back({absl::StrCat("f", i), RoleOf(i), takes_gpus_[i]});
    }
    cluster_.Show(full_);
    for (size_t agent : changed_agents_) {
      changed_.SetSupply(cluster_.SupplyOf(agent));
    }
    changed_agents_.clear();
    const std::vector<Grant> grants = changed_.Run(demands, now_);
    const std::string expected = ToText(full_.Run(demands, now_));
    for (const Grant& grant : grants) {
      if (random_.Below(2) == 0) {
        cluster_.Take(grant);
      } else {
        Decline(grant);
      }
    }
    if (random_.Below(2) == 0 && !cluster_.held().empty()) {
      const size_t which = random_.Below(cluster_.held().size());
      NoteChange(cluster_.held()[which].agent_id);
      cluster_.Release(which);
    }
    return {ToText(grants), expected};
  }

 private:
  static constexpr uint64_t kAgents = 5;
  static constexpr uint64_t kFrameworks = 5;

  static std::string RoleOf(uint64_t framework) { return kRoles[framework]; }

  void Both(const std::function<void(Allocator&)>& act) {
    act(changed_);
    act(full_);
  }

  void NoteChange(const std::string& agent_id) {
    changed_agents_.insert(agent_id[1] - '0');
  }

  void Decline(const Grant& grant) {
    const double seconds = static_cast<double>(random_.Below(10));
    Both([&](Allocator& one) {
      one.Refuse(grant.framework_id, grant.role, grant.agent_id,
                 grant.resources, seconds, now_);
    });
    NoteChange(grant.agent_id);
  }

  io::SeededRandom random_;
  Allocator changed_{{.interval = io::Duration::zero()}};
  Allocator full_{{.interval = io::Duration::zero()}};
  io::Instant now_;
  Cluster cluster_;
  std::set<size_t> changed_agents_;
  bool has_quotas_ = false;
  bool wants_[kFrameworks] = {};
  bool takes_gpus_[kFrameworks] = {};
};

TEST(AllocatorPropertyTest, LookingAtWhatHasChangedIsEnough) {
  int granted = 0;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    Twins twins(seed);
    for (int step = 0; step < 60; ++step) {
      const auto [grants, expected] = twins.Run();
      ASSERT_EQ(grants, expected) << "seed " << seed << " step " << step;
      granted += grants.empty() ? 0 : 1;
      twins.Step();
    }
  }
  EXPECT_GT(granted, 1000);
}

}  // namespace
}  // namespace quorate::allocator
