#include "scenarios/runner/extra_fault.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "scenarios/runner/kept_seeds.h"
#include "scenarios/scenario.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

// A scenario of three steps, on a log with the built-in election.
void Quiet(sim::World& world) {
  sim::LogClusterOptions options;
  options.builtin_election = true;
  sim::LogCluster log(world, options);
  EXPECT_SOON(log.Leaders().size() == 1, 30s);
  log.Append(log.Leaders()[0]);
  world.RunFor(3s);
  EXPECT_SOON(log.Converged(), 60s);
}

const Scenario& QuietScenario() {
  static const auto& scenario =
      *new Scenario{"Test.Quiet", Quiet, nullptr, nullptr};
  return scenario;
}

ExtraFault Parsed(const std::string& text) {
  const absl::StatusOr<ExtraFault> fault = ParseExtraFault(text);
  EXPECT_TRUE(fault.ok()) << fault.status();
  return fault.value_or(ExtraFault{});
}

TEST(ExtraFault, EveryKindTakesEffect) {
  for (const char* kind :
       {"doze", "disk-stall", "slow-loop", "kill", "power-loss", "sleep",
        "isolate", "sync-fails", "disk-full"}) {
    const ExtraOutcome extra = RunWithExtraFault(
        QuietScenario(), 1, Parsed(absl::StrCat("1:", kind, ":replica0")));
    EXPECT_TRUE(extra.injected.has_value()) << kind;
    EXPECT_TRUE(extra.took_effect) << kind;
    EXPECT_FALSE(extra.outcome.failure) << *extra.outcome.failure;
  }
  // A clog may be too short to meet anything.
  for (const char* kind : {"clog", "reset"}) {
    int took_effect = 0;
    for (uint64_t seed = 1; seed <= 10; ++seed) {
      const ExtraOutcome extra = RunWithExtraFault(
          QuietScenario(), seed,
          Parsed(absl::StrCat("1:", kind, ":replica0>replica1")));
      took_effect += extra.took_effect ? 1 : 0;
      EXPECT_FALSE(extra.outcome.failure) << *extra.outcome.failure;
    }
    EXPECT_GE(took_effect, 5) << kind;
  }
}

TEST(ExtraFault, ADrawnFaultIsReplayedExactly) {
  const uint64_t plain = scenarios::Run(QuietScenario(), 1).trace_hash;
  for (FaultClass fault_class : {FaultClass::kMinor, FaultClass::kMajor}) {
    std::set<std::string> kinds;
    for (uint64_t seed = 1; seed <= 30; ++seed) {
      const ExtraFault some = {.step = 1, .fault_class = fault_class};
      const ExtraOutcome drawn =
          RunWithExtraFault(QuietScenario(), seed, Parsed(ToString(some)));
      ASSERT_TRUE(drawn.injected.has_value());
      kinds.insert(drawn.injected->kind);
      const ExtraOutcome again = RunWithExtraFault(
          QuietScenario(), seed, Parsed(ToString(*drawn.injected)));
      EXPECT_EQ(again.outcome.trace_hash, drawn.outcome.trace_hash)
          << ToString(*drawn.injected);
      EXPECT_EQ(again.injected->fault_class, fault_class);
    }
    EXPECT_GE(kinds.size(), 4u);
  }
  // A step that never comes is no fault.
  const ExtraOutcome never =
      RunWithExtraFault(QuietScenario(), 1, {.step = 99});
  EXPECT_FALSE(never.injected.has_value());
  EXPECT_EQ(never.outcome.trace_hash, plain);
}

// Fails in one of three ways as soon as a fault is there.
Scenario Fragile(void (*fail)(sim::World&)) {
  return {"Test.Fragile",
          [fail](sim::World& world) {
            sim::LogCluster log(world, 3);
            world.RunFor(1s);
            world.RunFor(5s);
            if (world.faults().total() > 0) fail(world);
          },
          nullptr, nullptr};
}

TEST(ExtraFault, AMajorFaultToleratesOnlyMissedExpectations) {
  const Scenario expects = Fragile([](auto& w) { w.FailExpectation("hoped"); });
  const Scenario stuck = Fragile([](auto& w) { w.FailStuck("stuck"); });
  const Scenario broken = Fragile([](auto& w) { w.Fail("broken"); });
  const ExtraFault major_fault = Parsed("1:kill:replica0");
  const ExtraFault minor_fault = Parsed("1:doze:replica0");
  for (const Scenario* scenario : {&expects, &stuck}) {
    EXPECT_FALSE(RunWithExtraFault(*scenario, 1, major_fault).outcome.failure);
    EXPECT_TRUE(RunWithExtraFault(*scenario, 1, minor_fault).outcome.failure);
  }
  EXPECT_TRUE(RunWithExtraFault(broken, 1, minor_fault).outcome.failure);
  const auto failure =
      RunWithExtraFault(broken, 1, major_fault).outcome.failure;
  ASSERT_TRUE(failure);
  EXPECT_TRUE(absl::StrContains(*failure, "--extra_fault='1:kill:replica0'"))
      << *failure;
}

TEST(ExtraFault, AFailedSafetyCheckIsNeverTolerated) {
  const Scenario unsafe =
      Fragile([](sim::World& world) { EXPECT_SAFE(world.seed() == 0); });
  const Outcome outcome =
      RunWithExtraFault(unsafe, 1, Parsed("1:kill:replica0")).outcome;
  ASSERT_TRUE(outcome.failure);
  EXPECT_TRUE(absl::EndsWith(outcome.cause, "world.seed() == 0"));
}

// Misses two expectations after a fault and then checks `safe`.
Scenario MissesThenChecks(bool safe) {
  return {"Test.MissesThenChecks",
          [safe](sim::World& world) {
            sim::LogCluster log(world, 3);
            world.RunFor(1s);
            world.RunFor(5s);
            const bool undisturbed = world.faults().total() == 0;
            EXPECT_NOW(undisturbed);
            EXPECT_SOON(undisturbed, 1s);
            EXPECT_SAFE(undisturbed || safe);
          },
          nullptr, nullptr};
}

TEST(ExtraFault, SafetyChecksRunAfterAMissedExpectation) {
  const ExtraFault fault = Parsed("1:kill:replica0");
  const Outcome unsafe =
      RunWithExtraFault(MissesThenChecks(false), 1, fault).outcome;
  ASSERT_TRUE(unsafe.failure);
  EXPECT_TRUE(absl::EndsWith(unsafe.cause, "undisturbed || safe"));

  const Outcome safe =
      RunWithExtraFault(MissesThenChecks(true), 1, fault).outcome;
  EXPECT_FALSE(safe.failure) << *safe.failure;
  EXPECT_EQ(safe.safety_checks, 1u);
  EXPECT_EQ(safe.tolerated.at(
                "extra fault: the scenario continued past an expectation"),
            2u);
  EXPECT_EQ(safe.tolerated.at("extra fault: an expectation was missed and the "
                              "cluster recovered"),
            1u);
}

TEST(ExtraFault, AMissedRequirementEndsTheScenario) {
  const Scenario guarded = {"Test.Guarded",
                            [](sim::World& world) {
                              sim::LogCluster log(world, 3);
                              world.RunFor(1s);
                              world.RunFor(5s);
                              REQUIRE_NOW(world.faults().total() == 0);
                              EXPECT_SAFE(world.faults().total() == 0);
                            },
                            nullptr, nullptr};
  const Outcome outcome =
      RunWithExtraFault(guarded, 1, Parsed("1:kill:replica0")).outcome;
  EXPECT_FALSE(outcome.failure) << *outcome.failure;
  EXPECT_EQ(outcome.safety_checks, 0u);
}

// After a missed expectation, all faults are healed and the cluster must
// recover.
TEST(ExtraFault, AClusterMustRecoverFromAMajorFault) {
  const Scenario hangs = Fragile([](sim::World& w) {
    w.demand_recovery = [&w] { w.FailStuck("it hangs forever"); };
    w.FailStuck("it hangs");
  });
  const Outcome outcome =
      RunWithExtraFault(hangs, 1, Parsed("1:kill:replica0")).outcome;
  ASSERT_TRUE(outcome.failure);
  EXPECT_EQ(outcome.cause.substr(0, outcome.cause.find('\n')),
            "it hangs forever");
}

TEST(ExtraFault, OnlyAViolationFromAForgottenVoteIsTolerated) {
  const Scenario forgotten = Fragile([](sim::World& w) {
    w.Fail(std::string("broken") + sim::LogAgreement::kVoteForgotten);
  });
  const Scenario other = Fragile([](sim::World& w) {
    w.Took(sim::Fault::kDiskRolledBack, "replica0");
    w.Fail("broken");
  });
  const ExtraFault major_fault = Parsed("1:kill:replica0");
  EXPECT_TRUE(RunWithExtraFault(other, 1, major_fault).outcome.failure);
  EXPECT_FALSE(RunWithExtraFault(forgotten, 1, major_fault).outcome.failure);
}

TEST(ExtraFault, MalformedFaultsAreRejected) {
  for (const char* text :
       {"", "1", "major", "x:major", "1:doze", "x:doze:master0",
        "1:nap:master0", "1:doze:a>b", "1:clog:master0"}) {
    EXPECT_FALSE(ParseExtraFault(text).ok()) << text;
  }
}

TEST(ExtraFault, ClassNamesAreAccepted) {
  EXPECT_EQ(Parsed("3:minor").fault_class, FaultClass::kMinor);
  EXPECT_EQ(Parsed("3:major").fault_class, FaultClass::kMajor);
}

// Draws two faults, and fails when it has them.
Scenario Drawn() {
  return {"Test.Drawn", nullptr,
          [](uint64_t seed) {
            sim::Plan plan;
            plan.Add({"kill", sim::Plan::Kind::kFault, seed, 0, 100});
            plan.Add({"pause", sim::Plan::Kind::kFault, 5, 0, 100});
            return plan;
          },
          [](sim::World& world, const sim::Plan& plan) {
            world.Fail(plan.ToString());
          }};
}

const Registration kept_scenario({"Test.Kept", Quiet, nullptr, nullptr});
const Registration kept_swarm(Drawn());

TEST(KeptSeeds, AreReadLineByLine) {
  const auto kept = ParseKeptSeeds(
      "# comment\n\nTest.Kept 7  # it failed once\n"
      "Test.Kept 8/1:clog:replica0>replica1 # slow links\n");
  ASSERT_TRUE(kept.ok()) << kept.status();
  ASSERT_EQ(kept->size(), 2u);
  EXPECT_EQ((*kept)[0].why, "it failed once");
  EXPECT_EQ((*kept)[1].extra_fault->target, "replica0>replica1");
  EXPECT_FALSE(RunKeptSeed((*kept)[1]).failure);
  for (const char* line :
       {"Test.Kept 7", "Test.Kept x # why", "Nothing 7 # why",
        "Test.Kept 7/1:nap:a # why", "Test.Kept 7/1:major # why",
        "Test.Kept 7 kill=1 # why", "Test.Drawn 7 # why",
        "Test.Drawn 7 kill=x # why", "Test.Drawn 7 kill=101 # why",
        "Test.Drawn 7 nap=1 # why"}) {
    EXPECT_FALSE(ParseKeptSeeds(line).ok()) << line;
  }
}

// The kept plan applies, whatever plan the seed would draw.
TEST(KeptSeeds, ARunOfTheSwarmKeepsItsPlan) {
  const Scenario scenario = Drawn();
  sim::Plan plan = scenario.draw(7);
  ASSERT_TRUE(plan.Set("kill", 9).ok() && plan.Set("pause", 0).ok());
  const std::string line = HowToKeep(scenario, 7, "", &plan);
  EXPECT_TRUE(absl::StrContains(line, "\n  Test.Drawn 7 kill=9  # WHY\n"))
      << line;
  const auto kept = ParseKeptSeeds(line.substr(line.find('\n')));
  ASSERT_TRUE(kept.ok()) << kept.status();
  const std::optional<std::string> failure = RunKeptSeed(kept->front()).failure;
  ASSERT_TRUE(failure);
  EXPECT_TRUE(absl::StrContains(*failure, "--set=kill=9,pause=0")) << *failure;
}

}  // namespace
}  // namespace quorate::scenarios
