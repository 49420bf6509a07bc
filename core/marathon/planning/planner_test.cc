#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/testing/test_catalog.h"
#include "core/marathon/planning/rollout.h"
#include "core/marathon/state/plan.h"
#include "io/random.h"

namespace quorate::marathon {
namespace {

// The plan for PUT /v2/groups/g, with " | " between the steps.
std::string PlanOf(TestCatalog& catalog, absl::string_view group) {
  const Catalog before = catalog.catalog();
  EXPECT_EQ(catalog.PutGroup("/g", group), "ok");
  std::vector<std::string> steps;
  for (const Step& step : Plan(before, catalog.last_change())) {
    steps.push_back(
        absl::StrJoin(step, " ", [](std::string* out, const Action& action) {
          absl::StrAppend(out, action.Name().substr(0, action.Name().find('A')),
                          action.id.substr(2));
        }));
  }
  return absl::StrJoin(steps, " | ");
}

TEST(PlanTest, OrdersStepsByDependencies) {
  TestCatalog catalog;
  EXPECT_EQ(
      PlanOf(catalog, R"({'apps': [
              {'id': 'web', 'cmd': 'v1', 'dependencies': ['/g/db']},
              {'id': 'db', 'cmd': 'v1'}, {'id': 'cache', 'cmd': 'v1'}]})"),
      "Start/cache Start/db Start/web | Scale/cache Scale/db | Scale/web");
  EXPECT_EQ(PlanOf(catalog, R"({'apps': [
              {'id': 'web', 'cmd': 'v2', 'dependencies': ['/g/db']},
              {'id': 'db', 'cmd': 'v1', 'instances': 2}]})"),
            "Scale/db | Restart/web | Stop/cache");
  EXPECT_EQ(PlanOf(catalog, "{'apps': []}"), "Stop/web | Stop/db");
}

TEST(PlanTest, StopsFirstOnlyWhatIsInTheWayOfANewApp) {
  const auto group = [](const char* suffix) {
    return absl::StrCat(
        "{'apps': [{'id': 'plain", suffix, "', 'cmd': 'v1'}, {'id': 'port",
        suffix,
        "', 'cmd': 'v1', 'requirePorts': true, 'ports': [80]}, {'id': 'path",
        suffix,
        "', 'cmd': 'v1', 'container': {'type': 'MESOS', 'volumes': [{'mode': "
        "'RW', 'containerPath': 'd', 'hostPath': '/srv/d'}]}}]}");
  };
  TestCatalog catalog;
  PlanOf(catalog, group("1"));
  EXPECT_EQ(PlanOf(catalog, group("2")),
            "Stop/path1 Stop/port1 | Start/path2 Start/plain2 Start/port2 | "
            "Scale/path2 Scale/plain2 Scale/port2 | Stop/plain1");
}

RunSpecPtr Spec(int version, int instances, UpgradeStrategy upgrade = {}) {
  return std::make_shared<const RunSpec>(
      RunSpec{.instances = instances,
              .upgrade = upgrade,
              .config = Version(io::Duration(version))});
}

class RolloutTest : public testing::Test {
 protected:
  Instance& Add(const RunSpecPtr& spec, Condition condition,
                const std::string& host = "h") {
    ++added_;
    return set_.Add({.id = absl::StrCat(added_),
                     .spec = spec,
                     .agent = std::make_shared<Agent>(Agent{.hostname = host}),
                     .staged_at = io::WallTime(io::Duration(added_)),
                     .tasks = {{.condition = condition}}});
  }

  std::string Kills(const RunSpec& spec, Mode mode) {
    return absl::StrJoin(
        ChooseKills(set_, &spec, mode), " ",
        [](std::string* out, const Instance* each) { *out += each->id; });
  }

  // Makes one instance start, end, or finish stopping.
  void Disturb(io::Random& random, bool may_crash) {
    if (set_.all().empty()) return;
    const auto any = std::next(
        set_.all().begin(), static_cast<int>(random.Below(set_.all().size())));
    Instance& instance = *set_.Find(any->first);
    if (instance.decommissioned || (may_crash && random.Below(10) == 0)) {
      return set_.Remove(instance);
    }
    set_.Update(instance,
                [&] { instance.tasks[0].condition = Condition::kRunning; });
  }

  InstanceSet set_;
  int added_ = 0;
};

TEST_F(RolloutTest, CapacityRoundsTowardSafety) {
  const auto capacity = [](int instances, UpgradeStrategy upgrade) {
    const Capacity result = CapacityOf(*Spec(1, instances, upgrade));
    return std::pair(result.minimum_healthy, result.maximum);
  };
  EXPECT_EQ(capacity(3, {0.5, 0.5}), std::pair(2, 4));
  EXPECT_EQ(capacity(100, {0.07, 0.15}), std::pair(7, 115));
  EXPECT_EQ(capacity(3, {1, 0}), std::pair(3, 4));
  EXPECT_EQ(capacity(1, {0, 0}), std::pair(0, 1));
  EXPECT_EQ(capacity(0, {1, 0}), std::pair(0, 0));
}

TEST_F(RolloutTest, ScalingDownKillsTheLeastUsefulFirst) {
  RunSpec spec = *Spec(1, 1);
  set_.SetCurrent(Spec(1, 1));
  for (const Condition condition :
       {Condition::kStaging, Condition::kRunning, Condition::kUnreachable,
        Condition::kRunning, Condition::kRunning}) {
    Add(Spec(1, 1), condition);
  }
  EXPECT_EQ(Kills(spec, Mode::kMaintain), "3 1 5 4");
  spec.kill_selection = KillSelection::kOldestFirst;
  EXPECT_EQ(Kills(spec, Mode::kMaintain), "3 1 2 4");
}

// One has returned beside its replacement, while another is being replaced.
TEST_F(RolloutTest, ATwinGoesInPlaceOfTheOnlyHolderOfASlot) {
  const RunSpecPtr spec = Spec(1, 2);
  set_.SetCurrent(spec);
  const auto start = [&](Instance& instance) {
    set_.Update(instance,
                [&] { instance.tasks[0].condition = Condition::kRunning; });
  };
  Add(spec, Condition::kRunning).slot = 2;
  Instance& twin = Add(spec, Condition::kStaging);
  twin.slot = 2;
  Instance& only_holder = Add(spec, Condition::kStaging);
  only_holder.slot = 1;
  EXPECT_EQ(Kills(*spec, Mode::kMaintain), "2");
  start(twin);
  EXPECT_EQ(Kills(*spec, Mode::kMaintain), "");
  start(only_holder);
  EXPECT_EQ(Kills(*spec, Mode::kMaintain), "2");
}

TEST_F(RolloutTest, KillsLeaveTheRestOnSeveralHosts) {
  set_.SetCurrent(Spec(1, 2));
  for (const char* host : {"a", "a", "b"})
    Add(Spec(1, 2), Condition::kRunning, host);
  EXPECT_EQ(Kills(*Spec(1, 2), Mode::kMaintain), "2");
  set_.Remove(*set_.Find("2"));
  set_.SetCurrent(Spec(2, 2));
  Add(Spec(2, 2), Condition::kRunning, "a");
  EXPECT_EQ(Kills(*Spec(2, 2), Mode::kReplace), "1");
}

TEST_F(RolloutTest, OldestFirstOutweighsCrowding) {
  RunSpec spec = *Spec(1, 2);
  spec.kill_selection = KillSelection::kOldestFirst;
  set_.SetCurrent(Spec(1, 2));
  for (const char* host : {"a", "b", "b"})
    Add(Spec(1, 2), Condition::kRunning, host);
  EXPECT_EQ(Kills(spec, Mode::kMaintain), "1");
}

TEST_F(RolloutTest, ScalingDownKeepsGroupsBalanced) {
  RunSpec spec = *Spec(1, 2);
  spec.constraints = {{.field = "hostname", .op = Constraint::Op::kGroupBy}};
  set_.SetCurrent(Spec(1, 2));
  for (const char* host : {"a", "a", "a", "b", "b"}) {
    Add(Spec(1, 2), Condition::kRunning, host);
  }
  EXPECT_EQ(Kills(spec, Mode::kMaintain), "3 5 2");
}

TEST_F(RolloutTest, UnconfirmedInstancesAreNeitherCountedOnNorKilled) {
  const RunSpecPtr next = Spec(2, 2);
  set_.SetCurrent(next);
  Instance& unknown = Add(Spec(1, 2), Condition::kRunning);
  Add(Spec(1, 2), Condition::kRunning);
  Add(next, Condition::kStaging);
  Instance& fresh = Add(next, Condition::kRunning);
  EXPECT_EQ(Kills(*next, Mode::kReplace), "2");
  set_.Update(unknown, [&] { unknown.confirmed = false; });
  EXPECT_EQ(Kills(*next, Mode::kReplace), "1");
  set_.Update(fresh, [&] { fresh.confirmed = false; });
  EXPECT_EQ(Kills(*next, Mode::kReplace), "");
}

TEST_F(RolloutTest, AnUnconfirmedInstanceThatMovesKeepsItsReplacement) {
  const RunSpecPtr spec = Spec(1, 1);
  set_.SetCurrent(spec);
  Instance& moving = Add(spec, Condition::kRunning);
  Add(spec, Condition::kStaging);
  set_.Update(moving, [&] {
    moving.evacuating = true;
    moving.confirmed = false;
  });
  EXPECT_EQ(Kills(*spec, Mode::kMaintain), "");
}

TEST_F(RolloutTest, RandomUpgradesStayWithinCapacityAndEnd) {
  io::SeededRandom random(1);
  for (int version = 1; version <= 500; ++version) {
    const auto tenths = [&] {
      return static_cast<double>(random.Below(11)) / 10;
    };
    const RunSpecPtr spec =
        Spec(version, static_cast<int>(random.Below(12)), {tenths(), tenths()});
    const Capacity capacity = CapacityOf(*spec);
    set_.SetCurrent(spec);
    // Every third upgrade is superseded before it ends.
    const int steps = version % 3 == 0 ? 10 : 10'000;
    for (int step = 0;
         step < steps && !HasConverged(set_, *spec, Mode::kReplace); ++step) {
      const int available = set_.Count(Availability::kAvailable);
      for (Instance* victim : ChooseKills(set_, spec.get(), Mode::kReplace)) {
        set_.Update(*victim, [&] { victim->decommissioned = true; });
      }
      ASSERT_GE(set_.Count(Availability::kAvailable),
                std::min(available, capacity.minimum_healthy));
      for (int n = LaunchesNeeded(set_, *spec, Mode::kReplace); n > 0; --n) {
        Add(spec, Condition::kStaging);
        ASSERT_LE(std::ssize(set_.all()), capacity.maximum);
      }
      Disturb(random, /*may_crash=*/step < 50);
    }
    ASSERT_TRUE(steps == 10 || HasConverged(set_, *spec, Mode::kReplace))
        << version;
  }
}

TEST_F(RolloutTest, RandomHoldsKeepTheirCanariesAndTheOldInstances) {
  io::SeededRandom random(1);
  const auto tenths = [&] {
    return static_cast<double>(random.Below(11)) / 10;
  };
  const auto count = [&] { return 1 + static_cast<int>(random.Below(8)); };
  for (int round = 0; round < 300; ++round) {
    while (!set_.all().empty()) set_.Remove(set_.all().begin()->second);
    const RunSpecPtr stable = Spec(1, count());
    auto spec =
        std::make_shared<RunSpec>(*Spec(2, count(), {tenths(), tenths()}));
    spec->labels[kCanaryInstancesLabel] = absl::StrCat(count());
    set_.SetCurrent(spec);
    for (int i = 0; i < stable->instances; ++i)
      Add(stable, Condition::kRunning);
    const Hold hold = HoldOf(*spec, *stable);
    for (int step = 0; step < 1000; ++step) {
      const int available = set_.Count(Availability::kAvailable);
      for (Instance* victim : ChooseKills(set_, *spec, hold)) {
        set_.Update(*victim, [&] { victim->decommissioned = true; });
      }
      ASSERT_GE(set_.Count(Availability::kAvailable),
                std::min(available, CapacityOf(*spec).minimum_healthy));
      const Hold missing = LaunchesNeeded(set_, *spec, hold);
      if (missing.canaries + missing.stable > 0) {
        Add(missing.canaries > 0 ? spec : stable, Condition::kStaging);
        ASSERT_LE(std::ssize(set_.all()), CapacityOf(*spec).maximum);
      }
      ASSERT_LE(set_.Live(Config::kCurrent), CanaryPolicyOf(*spec).instances);
      Disturb(random, /*may_crash=*/step < 50);
    }
    ASSERT_EQ(set_.Count(Config::kCurrent, Availability::kAvailable),
              hold.canaries)
        << round;
    ASSERT_EQ(set_.Count(Config::kOutdated, Availability::kAvailable),
              hold.stable)
        << round;
  }
}

}  // namespace
}  // namespace quorate::marathon
