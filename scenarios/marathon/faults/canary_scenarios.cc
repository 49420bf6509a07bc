// Canaries of apps, pods and resident apps while leaders fail.

#include <algorithm>
#include <array>

#include "scenarios/marathon/faults/setup.h"

namespace quorate::scenarios {
namespace {

TestApp AnyKindOfApp(MarathonSetup& s) {
  constexpr std::array kIds = {"/web", "/pod", "/db/app", "/db/pod"};
  const TestApp app{.id = kIds[s.random->Below(kIds.size())],
                    .instances = 4,
                    .health_check = s.random->Below(2) == 0,
                    .canaries = 2};
  if (app.resident()) s.bed.EnableProvisioning();
  return app;
}

int CountRunning(MarathonSetup& s, const TestApp& app) {
  return static_cast<int>(std::ranges::count(s.tasks.Running(app.id),
                                             app.Command(), &Task::command));
}

void ReplaceLeaderSoon(MarathonSetup& s) {
  s.world.RunFor(s.random->Between(0s, 8s));
  sim::FrameworkHostNode& leader = s.group.AwaitLeader();
  leader.Kill();
  leader.Restart();
}

SCENARIO(MarathonCanaries, TheHoldAndThePromotionSurviveFailovers) {
  MarathonSetup s(world);
  const TestApp old = AnyKindOfApp(s);
  s.Deploy(old);
  TestApp next = old;
  next.revision = 2;
  s.Put(next);
  ReplaceLeaderSoon(s);
  world.RunFor(5min);
  EXPECT_NOW(CountRunning(s, next) == 2);
  EXPECT_NOW(CountRunning(s, old) == (old.resident() ? 2 : 4));
  const auto promoted =
      s.marathon.Promote(s.group.AwaitLeader(), old.id, /*force=*/false);
  EXPECT_SOON(*promoted == 200, 30s);
  ReplaceLeaderSoon(s);
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(next));
}

SCENARIO(MarathonCanaries, AFailedCanaryEndsWithTheOldVersion) {
  MarathonSetup s(world);
  const TestApp old = AnyKindOfApp(s);
  s.Deploy(old);
  TestApp next = old;
  next.crashes = true;
  s.Put(next);
  ReplaceLeaderSoon(s);
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(old));
}

SCENARIO(MarathonCanaries, ScalingAndStoppingUseTheStableVersion) {
  MarathonSetup s(world);
  const TestApp old = AnyKindOfApp(s);
  s.Deploy(old);
  TestApp next = old;
  next.revision = 2;
  s.Put(next);
  world.RunFor(1min);
  for (const int count : {6, 3, 0}) {
    next.instances = count;
    const auto scaled =
        s.marathon.Put(s.group.AwaitLeader(), next, /*force=*/true);
    EXPECT_SOON(*scaled == 200, 30s);
    ReplaceLeaderSoon(s);
    world.RunFor(3min);
    const int canaries = std::min(count, 2);
    EXPECT_NOW(CountRunning(s, next) == canaries);
    EXPECT_NOW(CountRunning(s, old) ==
               (old.resident() ? count - canaries : count));
  }
  s.marathon.AwaitSettled(1min);
  REQUIRE_NOW(s.marathon.state() != nullptr);
  const auto stored = s.marathon.state()->catalog.FindSpec(old.id);
  EXPECT_NOW(sim::CommandOf(*stored) == old.Command());
}

}  // namespace
}  // namespace quorate::scenarios
