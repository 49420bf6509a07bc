// The checkers of services and jobs see what they are there for, and nothing in
// what is right.

#include <string>

#include "gtest/gtest.h"
#include "sim/checkers/cluster/instances.h"
#include "sim/checkers/cluster/jobs.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

// Due at 10 s, 20 s, 30 s and so on.
class JobsTest : public testing::Test {
 protected:
  void RunUntil(int second) {
    world_.RunFor(io::Instant(seconds(second)) - world_.now());
  }
  // One that ends well, at once.
  void RunJobAt(int second, bool well = true) {
    RunUntil(second);
    const std::string run = std::to_string(second);
    jobs_.Began(run);
    jobs_.Ended(run, well);
  }
  // What the checker says then.
  std::string SaidAt(int second) {
    RunUntil(second);
    jobs_.Check();
    return world_.failure().value_or("");
  }

  World world_{1};
  Jobs jobs_{world_,
             {.first = io::Instant(seconds(10)),
              .interval = seconds(10),
              .epsilon = seconds(15)}};
};

TEST_F(JobsTest, EachTimeHasItsRun) {
  jobs_.Insist();
  RunJobAt(10);
  RunJobAt(24);
  RunJobAt(45);
  EXPECT_EQ(SaidAt(55), "");
  EXPECT_EQ(jobs_.kept(), 3);
  EXPECT_EQ(SaidAt(56),
            "the job that was due at 40 s was skipped: no run began for it "
            "until 55 s");
}

// The run at 21 s is nearest to 20 s; but then nothing is left for 10 s, and
// one of the others is too many.
TEST_F(JobsTest, ARunIsNotAlwaysForTheNearestTime) {
  jobs_.Insist();
  RunJobAt(21);
  RunJobAt(32);
  RunJobAt(33);
  EXPECT_EQ(SaidAt(45), "");
  EXPECT_EQ(jobs_.kept(), 3);
}

// Nor are as many runs as times enough.
TEST_F(JobsTest, ARunIsForOneTimeInWhoseWindowItIs) {
  jobs_.Insist();
  RunJobAt(10);
  RunJobAt(11);
  RunJobAt(12);
  EXPECT_EQ(SaidAt(35), "");
  EXPECT_EQ(jobs_.kept(), 1);
  EXPECT_NE(SaidAt(36), "");
}

TEST_F(JobsTest, ARunThatFailsIsNone) {
  jobs_.Insist();
  RunJobAt(12, false);
  EXPECT_EQ(SaidAt(25), "");
  EXPECT_NE(SaidAt(26), "");
}

TEST_F(JobsTest, AFailureIsMadeGoodByAnotherRun) {
  jobs_.Insist();
  RunJobAt(12, false);
  RunJobAt(17);
  EXPECT_EQ(SaidAt(35), "");
  EXPECT_EQ(jobs_.kept(), 1);
}

// The run at 51 s could be for 40 s. But that may have been skipped.
TEST_F(JobsTest, WhatWasDueBeforeItInsistsNeedsNoRun) {
  EXPECT_EQ(SaidAt(45), "");
  jobs_.Insist();
  RunJobAt(51);
  EXPECT_EQ(SaidAt(75), "");
  EXPECT_EQ(jobs_.kept(), 1);
  EXPECT_EQ(SaidAt(76),
            "the job that was due at 60 s was skipped: no run began for it "
            "until 75 s");
}

// -----------------------------------------------------------------------------

class InstancesTest : public testing::Test {
 protected:
  InstancesTest() {
    instances_.CountOn({"a", "b"});
    instances_.Started("a");
    instances_.Started("b");
  }
  std::string Said() { return world_.failure().value_or(""); }

  World world_{1};
  Instances instances_{world_, 2};
};

TEST_F(InstancesTest, ALostOneIsReplacedAndComesBack) {
  EXPECT_TRUE(instances_.converged());
  instances_.CountOn({"a"});
  EXPECT_FALSE(instances_.converged());
  instances_.CountOn({"a", "c"});
  instances_.Started("c");
  EXPECT_EQ(instances_.serving(), 2);
  EXPECT_FALSE(instances_.converged());
  instances_.Insist();
  // The youngest goes.
  instances_.CountOn({"a", "b"});
  instances_.Ended("c");
  EXPECT_TRUE(instances_.converged());
  EXPECT_EQ(Said(), "");
}

TEST_F(InstancesTest, ThereAreNeverTooMany) {
  instances_.CountOn({"a", "b", "c"});
  EXPECT_EQ(Said(), "");
  instances_.Started("c");
  EXPECT_EQ(Said(),
            "there are too many instances: 3 of 2 instances serve, and 0 more "
            "run");
}

TEST_F(InstancesTest, AHealthyInstanceMustNotEnd) {
  instances_.Ended("a");
  EXPECT_EQ(Said(), "");
  instances_.CountOn({"b", "c"});
  instances_.Started("c");
  instances_.Insist();
  instances_.Ended("c");
  EXPECT_EQ(Said(),
            "c was healthy and has ended: 1 of 2 instances serve, and 0 more "
            "run");
}

TEST_F(InstancesTest, AHealthyInstanceMustNotBeGivenUp) {
  instances_.Insist();
  instances_.CountOn({"b", "c"});
  EXPECT_EQ(
      Said(),
      "a is healthy and was abandoned: 1 of 2 instances serve, and 1 more "
      "run");
}

}  // namespace
}  // namespace quorate::sim
