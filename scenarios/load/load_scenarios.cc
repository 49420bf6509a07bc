// A cluster under sustained load.

#include <functional>
#include <string>

#include "scenarios/scenario.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;
using sim::FrameworkNode;

// Calls `act` `times` times, `interval` apart. The scenario's steps are few and
// not aligned with the calls.
void Repeat(sim::World& world, int times, io::Duration interval,
            const std::function<void(int)>& act) {
  constexpr int kSteps = 11;
  for (int i = 0; i < times; ++i) {
    world.After(i * interval, "scenario repeats", [act, i] { act(i); });
  }
  for (int i = 0; i < kSteps; ++i) world.RunFor(times * interval / kSteps);
}

}  // namespace

// No queue on any machine grows during minutes of short tasks, with a slow
// framework and a burst of ten thousand calls. The run lasts long enough for
// sim/checkers/cluster/queue_bounds.h to detect growth.
SCENARIO(Load, ForMinutesGrowsNoQueue) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 2, .frameworks = 2});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  FrameworkNode& slow = *c.frameworks()[1];
  constexpr int kTasks = 400;
  Repeat(world, kTasks, 2s, [&](int task) {
    const auto seconds = 1 + random->Below(8);
    c.AnyFramework(*random).Launch(absl::StrCat("task", task),
                                   absl::StrCat("sleep ", seconds));
    if (task % 10 == 5) slow.ReadNothingFor(10s);
    if (task == kTasks / 2) c.framework().Flood(10'000);
  });
  EXPECT_NOW(c.framework().flood_accepted() == 10'000);
  EXPECT_NOW(c.checks().queue_bounds().Peak("completed tasks") > 100);
  c.AwaitService();
  c.AwaitSettled();
}

// After thousands of tasks and more than ten thousand calls on one
// subscription, the next task runs like the first.
SCENARIO(Load, ThousandsOfTasksLeaveNoTrace) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 2});
  c.AwaitRegistered(60s);
  constexpr int kTasks = 3600;
  Repeat(world, kTasks / 10, 1s, [&](int burst) {
    for (int i = 0; i < 10; ++i) {
      c.framework().Launch(absl::StrCat("task", 10 * burst + i), "sleep 1");
    }
  });
  // A broken connection may have caused a second subscription.
  EXPECT_NOW(c.framework().subscriptions() <= 2);
  c.AwaitTask(absl::StrCat("task", kTasks - 1), "TASK_FINISHED", 10s);
  c.AwaitSettled();
}

}  // namespace quorate::scenarios
