#include "core/framework/executor/start_phase.h"

#include <vector>

#include "gtest/gtest.h"

namespace quorate::executor {
namespace {

using namespace std::chrono_literals;

// Probes a task from its start, with the pauses that the phase asks for.
struct StartingTask {
  StartingTask(io::Duration grace, io::Duration interval,
               io::Duration fixed_pause = {})
      : phase({io::Instant(), io::Instant(grace), interval, fixed_pause}) {}

  StartPhase::Verdict Probe(bool passed) {
    phase.OnProbeStarted(io::Instant(age));
    age += probe_time;
    const StartPhase::Verdict verdict =
        phase.OnResult(io::Instant(age), passed);
    if (verdict.counts && !passed) counted.push_back(age);
    age += verdict.pause;
    ++probes;
    return verdict;
  }

  void FailUntil(io::Duration end) {
    while (age < end) ASSERT_FALSE(Probe(false).ends_phase);
  }

  StartPhase phase;
  io::Duration probe_time = {};
  io::Duration age = {};  // At the next probe.
  int probes = 0;
  std::vector<io::Duration> counted;
};

TEST(StartPhaseTest, NoticesASuccessSoonAndBacksOff) {
  StartingTask task(1h, 30s);
  task.FailUntil(1010ms);
  EXPECT_LE(task.age, 1110ms);
  task.FailUntil(8s);
  EXPECT_LE(task.age, 8500ms);
  task.FailUntil(1min);
  EXPECT_LE(task.age, 61s);
  EXPECT_LT(task.probes, 100);
  task.FailUntil(10min);
  EXPECT_EQ(task.Probe(false).pause, 5s);
  EXPECT_TRUE(task.counted.empty());
}

TEST(StartPhaseTest, FailuresCountOncePerIntervalAfterTheGracePeriod) {
  StartingTask task(25s, 5s);
  task.FailUntil(39s);
  EXPECT_EQ(task.counted, (std::vector<io::Duration>{25s, 30s, 35s}));
}

TEST(StartPhaseTest, ASlowProbeGetsLongerPauses) {
  StartingTask task(1h, 30s);
  task.probe_time = 3s;
  EXPECT_EQ(task.Probe(false).pause, 6s);
  task.probe_time = 20s;
  EXPECT_EQ(task.Probe(false).pause, 30s);
}

TEST(StartPhaseTest, AFixedPauseIsKept) {
  StartingTask task(1min, 30s, 10s);
  task.FailUntil(1min);
  EXPECT_EQ(task.probes, 6);
}

TEST(StartPhaseTest, ASecondSuccessEndsThePhase) {
  StartingTask task(30s, 30s);
  const StartPhase::Verdict first = task.Probe(true);
  EXPECT_TRUE(first.counts && !first.ends_phase);
  EXPECT_EQ(first.pause, 4s);
  const StartPhase::Verdict second = task.Probe(true);
  EXPECT_TRUE(second.ends_phase);
  EXPECT_EQ(second.pause, 30s);
}

TEST(StartPhaseTest, ATaskThatPassesForAMomentIsStillStarting) {
  StartingTask task(0s, 30s);
  task.Probe(true);
  EXPECT_LT(task.Probe(false).pause, 1s);
  task.FailUntil(31s);
  EXPECT_EQ(task.counted, std::vector<io::Duration>{30s});
}

TEST(StartPhaseTest, ARegularFailureAfterASuccessEndsThePhase) {
  StartingTask task(0s, 2s);
  task.Probe(true);
  const StartPhase::Verdict verdict = task.Probe(false);
  EXPECT_TRUE(verdict.counts && verdict.ends_phase);
}

}  // namespace
}  // namespace quorate::executor
