#include "core/marathon/planning/rebalance.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::marathon {
namespace {

using Op = Constraint::Op;

// A host is one letter. The hosts a and b are in zone 1, and the others in 2.
Agent Host(char name) {
  return {.id = {name}, .hostname = {name}, .zone = name < 'c' ? "1" : "2"};
}

class RebalanceTest : public testing::Test {
 protected:
  void Place(std::vector<Constraint> constraints, const std::string& hosts) {
    while (!set_.all().empty()) set_.Remove(set_.all().begin()->second);
    RunSpec spec;
    spec.instances = static_cast<int>(hosts.size());
    spec.constraints = std::move(constraints);
    std::get<App>(spec.body).resources = {.cpus = 1, .mem = 1};
    spec_ = std::make_shared<const RunSpec>(spec);
    set_.SetCurrent(nullptr);
    set_.SetCurrent(spec_);
    for (const char host : hosts) {
      set_.Add({.id = absl::StrCat(set_.all().size()),
                .spec = spec_,
                .agent = std::make_shared<Agent>(Host(host)),
                .tasks = {{.condition = Condition::kRunning}}});
    }
  }

  // Each of `hosts` has room for `room` instances.
  std::string Moves(const std::string& hosts, double room = 9) {
    std::vector<Destination> destinations;
    for (const char host : hosts)
      destinations.push_back({Host(host), room, room});
    std::string moves;
    for (const PlannedMove& move : PlanRebalance(set_, *spec_, destinations)) {
      absl::StrAppend(&moves, moves.empty() ? "" : " ",
                      move.instance->agent->hostname, move.to->hostname);
    }
    return moves;
  }

  std::string Imbalance() const { return DescribeImbalance(set_, *spec_); }

  RunSpecPtr spec_;
  InstanceSet set_;
};

TEST_F(RebalanceTest, MakesTheFewestMovesThatEvenTheGroups) {
  Place({{"hostname", Op::kGroupBy}}, "aaa");
  EXPECT_EQ(Imbalance(),
            "3 of 3 instances have the hostname a despite GROUP_BY");
  EXPECT_EQ(Moves("abc"), "ac ab");
  EXPECT_EQ(Moves("ab"), "ab");
  EXPECT_EQ(Moves("a"), "");
  Place({{"hostname", Op::kGroupBy}}, "aab");
  EXPECT_EQ(Imbalance(), "");
  EXPECT_EQ(Moves("ab"), "");
  EXPECT_EQ(Moves("abc"), "ac");
  Place({{"hostname", Op::kGroupBy, "3"}}, "aab");
  EXPECT_NE(Imbalance(), "");
}

TEST_F(RebalanceTest, RespectsRoomAndTheOtherConstraints) {
  Place({{"hostname", Op::kGroupBy}, {"hostname", Op::kUnlike, "b"}}, "aaaaaa");
  EXPECT_EQ(Moves("abc"), "ac ac ac");
  EXPECT_EQ(Moves("abc", 1), "ac");
  Place({{"@zone", Op::kGroupBy}, {"hostname", Op::kUnique}}, "ab");
  EXPECT_EQ(Moves("abcd"), "bc");
}

TEST_F(RebalanceTest, RestoresLimits) {
  Place({{"hostname", Op::kMaxPer, "2"}}, "aaaab");
  EXPECT_EQ(Imbalance(),
            "4 of 5 instances have the hostname a despite MAX_PER");
  EXPECT_EQ(Moves("abc"), "ac ac");
}

TEST_F(RebalanceTest, SpreadsOverHostsAndZonesWithoutAConstraint) {
  Place({}, "aaa");
  EXPECT_EQ(Moves("abc"), "ac ab");
  EXPECT_EQ(Imbalance() + Moves("a"), "");
  Place({}, "ab");
  EXPECT_EQ(Moves("abcd"), "bc");
  Place({}, "abc");
  EXPECT_EQ(Moves("abcd"), "");
  Place({{"hostname", Op::kCluster}}, "aaa");
  EXPECT_EQ(Moves("abc"), "");
}

}  // namespace
}  // namespace quorate::marathon
