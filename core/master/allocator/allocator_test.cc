#include "core/master/allocator/allocator.h"

#include <gtest/gtest.h>

#include <limits>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::allocator {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

Resources Parse(absl::string_view text) { return *Resources::ParseText(text); }

// "f1/*@a1=cpus:2;mem:64 f2/..."
std::string ToText(const std::vector<Grant>& grants) {
  std::string text;
  for (const Grant& grant : grants) {
    absl::StrAppend(&text, text.empty() ? "" : " ", grant.framework_id, "/",
                    grant.role, "@", grant.agent_id, "=",
                    grant.resources.ToText());
  }
  return text;
}

class AllocatorTest : public testing::Test {
 protected:
  std::string Run(const std::vector<Supply>& supplies,
                  const std::vector<Demand>& demands) {
    for (const char* id : {"a1", "a2", "a3"}) allocation_.RemoveSupply(id);
    for (const Supply& supply : supplies) allocation_.SetSupply(supply);
    return ToText(allocation_.Run(demands, now_));
  }
  std::string RunOne() { return Run({{"a1", Parse("cpus:2")}}, {{"f1", "*"}}); }
  void Refuse(const std::string& resources, double seconds) {
    allocation_.Refuse("f1", "*", "a1", Parse(resources), seconds, now_);
  }

  Allocator allocation_{{}};
  io::Instant now_;
};

constexpr char kGranted[] = "f1/*@a1=cpus:2";

TEST_F(AllocatorTest, OneTakesAllOfAnAgent) {
  EXPECT_EQ(Run({{"a1", Parse("cpus:2;mem:64;ports:[1-9]")}},
                {{"f1", "*"}, {"f2", "*"}}),
            "f1/*@a1=cpus:2;mem:64;ports:[1-9]");
}

TEST_F(AllocatorTest, FrameworksComeInTurn) {
  const std::vector<Demand> both = {{"f1", "*"}, {"f2", "*"}};
  EXPECT_EQ(Run({{"a1", Parse("cpus:1")},
                 {"a2", Parse("cpus:1")},
                 {"a3", Parse("cpus:1")}},
                both),
            "f1/*@a1=cpus:1 f2/*@a2=cpus:1 f1/*@a3=cpus:1");
  EXPECT_EQ(Run({{"a1", Parse("cpus:1")}}, both), "f2/*@a1=cpus:1");
  EXPECT_EQ(Run({{"a1", Parse("cpus:1")}}, both), "f1/*@a1=cpus:1");
}

// However often a framework has declined, it gets every other offer.
TEST_F(AllocatorTest, ANewcomerTakesTurnsWithAnOldOne) {
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(RunOne(), kGranted);
  const std::vector<Demand> both = {{"f1", "*"}, {"f2", "*"}};
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(Run({{"a1", Parse("cpus:2")}}, both), "f2/*@a1=cpus:2");
    EXPECT_EQ(Run({{"a1", Parse("cpus:2")}}, both), kGranted);
  }
}

TEST_F(AllocatorTest, TooLittleIsNotOffered) {
  for (const char* little : {"cpus:0.009", "mem:31", "disk:5000", ""}) {
    EXPECT_EQ(Run({{"a1", Parse(little)}}, {{"f1", "*"}}), "") << little;
  }
  EXPECT_EQ(Run({{"a1", Parse("mem:32")}}, {{"f1", "*"}}), "f1/*@a1=mem:32");
  EXPECT_EQ(Run({{"a1", Parse("cpus:0.01")}}, {{"f1", "*"}}),
            "f1/*@a1=cpus:0.01");
}

TEST_F(AllocatorTest, ReservationsShowToTheirRoleAndBelow) {
  const Supply supply{"a1", Parse("cpus(eng):2;cpus:1")};
  EXPECT_EQ(Run({supply}, {{"f1", "ops"}}), "f1/ops@a1=cpus:1");
  EXPECT_EQ(Run({supply}, {{"f2", "eng"}}), "f2/eng@a1=cpus:1;cpus(eng):2");
  EXPECT_EQ(Run({supply}, {{"f3", "eng/ci"}}),
            "f3/eng/ci@a1=cpus:1;cpus(eng):2");
  // Not by the beginning of a name.
  EXPECT_EQ(Run({supply}, {{"f4", "engine"}}), "f4/engine@a1=cpus:1");
}

TEST_F(AllocatorTest, WhatOneMayNotHaveGoesToTheNext) {
  EXPECT_EQ(
      Run({{"a1", Parse("cpus(eng):2;cpus:1")}}, {{"f1", "*"}, {"f2", "eng"}}),
      "f1/*@a1=cpus:1 f2/eng@a1=cpus(eng):2");
}

TEST_F(AllocatorTest, GpuAgentsGoToGpuAwareFrameworks) {
  const Supply supply{"a1", Parse("cpus:2;gpus:1"), true};
  EXPECT_EQ(Run({supply}, {{"f1", "*"}}), "");
  EXPECT_EQ(Run({supply}, {{"f1", "*", true}}), "f1/*@a1=cpus:2;gpus:1");
}

TEST_F(AllocatorTest, RefusedResourcesAreNotOfferedForAWhile) {
  Refuse("cpus:2", 3);
  EXPECT_EQ(RunOne(), "");
  // Others may have them.
  EXPECT_EQ(Run({{"a1", Parse("cpus:2")}}, {{"f1", "*"}, {"f2", "*"}}),
            "f2/*@a1=cpus:2");
  now_ += seconds(3) - milliseconds(1);
  EXPECT_EQ(RunOne(), "");
  now_ += milliseconds(1);
  EXPECT_EQ(RunOne(), kGranted);
  EXPECT_EQ(allocation_.refusals(), 0);
}

TEST_F(AllocatorTest, MoreThanWasRefusedIsOffered) {
  Refuse("cpus:1", 3);
  EXPECT_EQ(RunOne(), kGranted);
  Refuse("cpus:4", 3);
  EXPECT_EQ(RunOne(), "");
}

struct FilterCase {
  double seconds;
  io::Duration lasts;
};

TEST_F(AllocatorTest, FilterDurations) {
  const FilterCase cases[] = {
      {5, seconds(5)},
      {0.1, seconds(1)},  // At least until the next run.
      {-1, seconds(5)},
      {std::numeric_limits<double>::quiet_NaN(), seconds(5)},
      {1e300, hours(24 * 365)},
      {std::numeric_limits<double>::infinity(), hours(24 * 365)},
  };
  for (const FilterCase& c : cases) {
    Refuse("cpus:2", c.seconds);
    now_ += c.lasts - milliseconds(1);
    EXPECT_EQ(RunOne(), "") << c.seconds;
    now_ += milliseconds(1);
    EXPECT_EQ(RunOne(), kGranted) << c.seconds;
  }
  Refuse("cpus:2", 0);
  EXPECT_EQ(RunOne(), kGranted);
}

TEST_F(AllocatorTest, RemovedFilters) {
  Refuse("cpus:2", 1000);
  allocation_.Revive("f1", "other");
  allocation_.Revive("f2", "*");
  EXPECT_EQ(RunOne(), "");
  allocation_.Revive("f1", "*");
  EXPECT_EQ(RunOne(), kGranted);
  Refuse("cpus:2", 1000);
  allocation_.ForgetAgent("a1");
  EXPECT_EQ(RunOne(), kGranted);
  Refuse("cpus:2", 1000);
  allocation_.ForgetFramework("f1");
  EXPECT_EQ(RunOne(), kGranted);
}

TEST_F(AllocatorTest, RolesThatAFrameworkHasNoMoreAreForgotten) {
  Refuse("cpus:2", 1000);
  for (int i = 0; i < 10; ++i) {
    const std::string role = absl::StrCat("r", i);
    EXPECT_EQ(Run({{"a1", Parse("cpus:2")}}, {{"f1", role}}),
              absl::StrCat("f1/", role, "@a1=cpus:2"));
    allocation_.Refuse("f1", role, "a1", Parse("cpus:2"), 1000, now_);
    allocation_.KeepRoles("f1", {"*", role});
    EXPECT_EQ(allocation_.takers(), 2);
    EXPECT_EQ(allocation_.refusals(), 2);
  }
  EXPECT_EQ(RunOne(), "");
}

TEST_F(AllocatorTest, WhatIsGrantedIsTakenFromTheSupply) {
  allocation_.SetSupply({"a1", Parse("cpus:2;cpus(eng):1")});
  EXPECT_EQ(ToText(allocation_.Run({{"f1", "*"}}, now_)), "f1/*@a1=cpus:2");
  EXPECT_EQ(ToText(allocation_.Run({{"f1", "*"}}, now_)), "");
  // A new framework is offered the rest.
  EXPECT_EQ(ToText(allocation_.Run({{"f1", "*"}, {"f2", "eng"}}, now_)),
            "f2/eng@a1=cpus(eng):1");
}

TEST_F(AllocatorTest, AReturningOrNewlyGpuAwareFrameworkIsANewDemand) {
  allocation_.SetSupply({"a1", Parse("cpus:2"), true});
  EXPECT_EQ(ToText(allocation_.Run({{"f1", "*"}}, now_)), "");
  EXPECT_EQ(ToText(allocation_.Run({{"f1", "*", true}}, now_)), kGranted);
  allocation_.SetSupply({"a1", Parse("cpus:2")});
  EXPECT_EQ(ToText(allocation_.Run({}, now_)), "");
  EXPECT_EQ(ToText(allocation_.Run({{"f1", "*"}}, now_)), kGranted);
}

TEST_F(AllocatorTest, FiltersAreBounded) {
  for (int i = 0; i < 1000; ++i) Refuse(absl::StrCat("cpus:", i + 1), 1000);
  EXPECT_LT(allocation_.refusals(), 100);
  EXPECT_EQ(RunOne(), "");
}

// -----------------------------------------------------------------------------
// Shares

// Agents of one cpu, free for all, until they are granted.
class SharesTest : public testing::Test {
 protected:
  void AddAgents(int agents, const std::string& has = "cpus:1") {
    for (int i = 0; i < agents; ++i) {
      const std::string id = absl::StrCat("a", 100 + next_agent_++);
      allocator_.SetSupply(
          {.agent_id = id, .available = Parse(has), .total = Parse(has)});
    }
  }
  // How many grants each gets, by "framework/role".
  std::map<std::string, int> Run(const std::vector<Demand>& demands) {
    std::map<std::string, int> grants;
    for (const Grant& grant : allocator_.Run(demands, io::Instant())) {
      ++grants[absl::StrCat(grant.framework_id, "/", grant.role)];
    }
    return grants;
  }
  // "cpus:2": consumption of a top-level role.
  std::string Consumed(const std::string& role) {
    std::string text;
    for (const auto& [name, millis] : allocator_.Consumption(role)) {
      absl::StrAppend(&text, text.empty() ? "" : ";", name, ":", millis / 1000);
    }
    return text;
  }

  // Each run examines again what quotas have withheld.
  Allocator allocator_{{.interval = io::Duration::zero()}};
  int next_agent_ = 0;
};

using Counts = std::map<std::string, int>;

TEST_F(SharesTest, RolesBeforeFrameworks) {
  AddAgents(12);
  EXPECT_EQ(Run({{"f1", "a"}, {"f2", "a"}, {"f3", "b"}}),
            (Counts{{"f1/a", 3}, {"f2/a", 3}, {"f3/b", 6}}));
}

TEST_F(SharesTest, RolesWithinARoleAndItsOwnFrameworksAsOne) {
  AddAgents(24);
  EXPECT_EQ(Run({{"f1", "a"},
                 {"f2", "a"},
                 {"f3", "a/x"},
                 {"f4", "a/y/z"},
                 {"f5", "b"}}),
            (Counts{{"f1/a", 2},
                    {"f2/a", 2},
                    {"f3/a/x", 4},
                    {"f4/a/y/z", 4},
                    {"f5/b", 12}}));
}

TEST_F(SharesTest, Weights) {
  allocator_.SetWeight("a", 3);
  AddAgents(12);
  const std::vector<Demand> demands = {{"f1", "a"}, {"f2", "b"}};
  EXPECT_EQ(Run(demands), (Counts{{"f1/a", 9}, {"f2/b", 3}}));
  // From then on for what is there, too.
  allocator_.SetWeight("a", 1);
  AddAgents(6);
  EXPECT_EQ(Run(demands), (Counts{{"f2/b", 6}}));
}

TEST_F(SharesTest, TheDominantResourceCounts) {
  // As large a part of the memory as of the cpus.
  AddAgents(4, "cpus:8;mem:100");
  AddAgents(4, "cpus:1;mem:800");
  EXPECT_EQ(Run({{"f1", "a"}, {"f2", "b"}}),
            (Counts{{"f1/a", 4}, {"f2/b", 4}}));
}

TEST_F(SharesTest, AllocationsCountWithoutADemand) {
  AddAgents(4);
  Run({{"f1", "a"}});
  AddAgents(4);
  EXPECT_EQ(Run({{"f2", "a"}, {"f3", "b"}}), (Counts{{"f3/b", 4}}));
}

TEST_F(SharesTest, HoldingsAreThoseOfTheSupply) {
  Supply supply{.agent_id = "b", .total = Parse("cpus:3")};
  supply.held.Add("f1", "a", Parse("cpus:3"));
  allocator_.SetSupply(supply);
  EXPECT_EQ(Consumed("a"), "cpus:3");
  AddAgents(3);
  const std::vector<Demand> demands = {{"f1", "a"}, {"f2", "b"}};
  EXPECT_EQ(Run(demands), (Counts{{"f2/b", 3}}));
  allocator_.RemoveSupply("b");
  EXPECT_EQ(Consumed("a"), "");
  AddAgents(3);
  EXPECT_EQ(Run(demands), (Counts{{"f1/a", 3}}));
}

// -----------------------------------------------------------------------------
// Quota

TEST_F(SharesTest, LimitsCutOffers) {
  allocator_.SetQuota("a", {.limits = {{"cpus", 2500}}});
  AddAgents(2, "cpus:2;mem:64");
  const std::vector<Demand> demands = {{"f1", "a/x"}};
  EXPECT_EQ(ToText(allocator_.Run(demands, io::Instant())),
            "f1/a/x@a100=cpus:2;mem:64 f1/a/x@a101=cpus:0.5;mem:64");
  EXPECT_EQ(Run(demands), Counts());
  // What was kept from it is there when it may have more.
  allocator_.SetQuota("a", {.limits = {{"cpus", 3500}}});
  EXPECT_EQ(ToText(allocator_.Run(demands, io::Instant())),
            "f1/a/x@a101=cpus:1");
  allocator_.SetQuota("a", {});
  EXPECT_EQ(ToText(allocator_.Run(demands, io::Instant())),
            "f1/a/x@a101=cpus:0.5");
}

// No task runs without cpus, so a role that may have none leaves the memory to
// other roles.
TEST_F(SharesTest, WhatIsOfNoUseIsNotOffered) {
  allocator_.SetQuota("a", {.limits = {{"cpus", 0}}});
  AddAgents(1, "cpus:2;mem:64");
  EXPECT_EQ(Run({{"f1", "a"}}), Counts());
  EXPECT_EQ(ToText(allocator_.Run({{"f1", "a"}, {"f2", "b"}}, io::Instant())),
            "f2/b@a100=cpus:2;mem:64");
  allocator_.SetQuota(
      "a", {.guarantees = {{"mem", 64000}}, .limits = {{"cpus", 0}}});
  AddAgents(1, "cpus:2;mem:64");
  EXPECT_EQ(ToText(allocator_.Run({{"f1", "a"}}, io::Instant())),
            "f1/a@a101=mem:64");
}

TEST_F(SharesTest, ReservationsCountAgainstTheLimit) {
  allocator_.SetQuota("a", {.limits = {{"cpus", 3000}}});
  AddAgents(1, "cpus(a/y):2;cpus:4");
  EXPECT_EQ(Consumed("a"), "cpus:2");
  EXPECT_EQ(ToText(allocator_.Run({{"f1", "a/x"}}, io::Instant())),
            "f1/a/x@a100=cpus:1");
  // They can be offered, whatever the limit says.
  EXPECT_EQ(ToText(allocator_.Run({{"f2", "a/y"}}, io::Instant())),
            "f2/a/y@a100=cpus(a/y):2");
  EXPECT_EQ(Consumed("a"), "cpus:3");
}

TEST_F(SharesTest, GuaranteesAreHeldBackUntilTheyAreTaken) {
  allocator_.SetQuota("a", {.guarantees = {{"cpus", 3000}}});
  AddAgents(5);
  EXPECT_EQ(Run({{"f1", "b"}}), (Counts{{"f1/b", 2}}));
  EXPECT_EQ(Run({{"f1", "b"}, {"f2", "a"}}), (Counts{{"f2/a", 3}}));
  // Nothing is held back any more.
  AddAgents(5);
  EXPECT_EQ(Run({{"f1", "b"}}), (Counts{{"f1/b", 5}}));
}

TEST_F(SharesTest, ARoleBelowItsGuaranteeIsServedFirst) {
  AddAgents(2);
  Run({{"f1", "a"}});
  allocator_.SetQuota("a", {.guarantees = {{"cpus", 4000}}});
  AddAgents(3);
  EXPECT_EQ(Run({{"f1", "a"}, {"f2", "b"}}),
            (Counts{{"f1/a", 2}, {"f2/b", 1}}));
}

// A framework that is not GPU-aware cannot use the free resources of GPU
// agents.
TEST_F(SharesTest, GuaranteesAreHeldBackWhereAllMayHaveThem) {
  allocator_.SetQuota("a", {.guarantees = {{"cpus", 3000}}});
  AddAgents(3);
  allocator_.SetSupply({.agent_id = "g",
                        .available = Parse("cpus:3;gpus:1"),
                        .has_gpus = true,
                        .total = Parse("cpus:3;gpus:1")});
  EXPECT_EQ(Run({{"f1", "b"}}), Counts());
  EXPECT_EQ(Run({{"f1", "b"}, {"f2", "b", true}}), (Counts{{"f2/b", 1}}));
  EXPECT_EQ(Run({{"f1", "b"}, {"f3", "a"}}), (Counts{{"f3/a", 3}}));
}

TEST_F(AllocatorTest, WhatQuotasKeepIsLookedAtOncePerInterval) {
  allocation_.SetQuota("a", {.limits = {{"cpus", 1000}}});
  for (const char* id : {"a1", "a2", "a3"}) {
    allocation_.SetSupply({.agent_id = id, .available = Parse("cpus:1")});
  }
  const auto run = [&] { return ToText(allocation_.Run({{"f1", "a"}}, now_)); };
  EXPECT_EQ(run(), "f1/a@a1=cpus:1");
  allocation_.RemoveSupply("a1");
  EXPECT_EQ(run(), "f1/a@a2=cpus:1");
  allocation_.RemoveSupply("a2");
  EXPECT_EQ(run(), "");
  now_ += seconds(1);
  EXPECT_EQ(run(), "f1/a@a3=cpus:1");
}

TEST_F(SharesTest, APartThatWasRefusedIsNotOfferedAgain) {
  allocator_.SetQuota("a", {.limits = {{"cpus", 1000}}});
  const Supply supply = {
      .agent_id = "x", .available = Parse("cpus:4"), .total = Parse("cpus:4")};
  allocator_.SetSupply(supply);
  EXPECT_EQ(Run({{"f1", "a"}}), (Counts{{"f1/a", 1}}));
  allocator_.Refuse("f1", "a", "x", Parse("cpus:1"), 5, io::Instant());
  allocator_.SetSupply(supply);
  EXPECT_EQ(Run({{"f1", "a"}}), Counts());
  allocator_.SetQuota("a", {.limits = {{"cpus", 2000}}});
  EXPECT_EQ(Run({{"f1", "a"}}), (Counts{{"f1/a", 1}}));
}

}  // namespace
}  // namespace quorate::allocator
