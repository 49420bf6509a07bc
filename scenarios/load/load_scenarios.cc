// What a cluster bears for long.

#include <functional>
#include <string>

#include "scenarios/scenario.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;
using sim::FrameworkNode;

// So many times, and so far apart. The steps of the story are few, and out of
// time with what is repeated.
void Repeat(sim::World& world, int times, io::Duration interval,
            const std::function<void(int)>& act) {
  constexpr int kSteps = 11;
  for (int i = 0; i < times; ++i) {
    world.After(i * interval, "story repeats", [act, i] { act(i); });
  }
  for (int i = 0; i < kSteps; ++i) world.RunFor(times * interval / kSteps);
}

}  // namespace

// Minutes of tasks that come and go, with a framework that reads slowly and
// ten thousand calls in between: no queue, on no machine, grows. One that did
// would have to for as long as sim/checkers/cluster/queue_bounds.h watches.
SCENARIO(Load, ForMinutesGrowsNoQueue) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 2, .frameworks = 2});
  auto random = world.NewRandom("story");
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

// What a cluster does all day it can do tomorrow as well: after thousands of
// tasks, and more than ten thousand calls on one subscription, the next task
// runs like the first.
SCENARIO(Load, ThousandsOfTasksLeaveNoTrace) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 2});
  c.AwaitRegistered(60s);
  constexpr int kTasks = 3600;
  Repeat(world, kTasks / 10, 1s, [&](int burst) {
    for (int i = 0; i < 10; ++i) {
      c.framework().Launch(absl::StrCat("task", 10 * burst + i), "sleep 1");
    }
  });
  // One more, if the connection was broken meanwhile.
  EXPECT_NOW(c.framework().subscriptions() <= 2);
  c.AwaitTask(absl::StrCat("task", kTasks - 1), "TASK_FINISHED", 10s);
  c.AwaitSettled();
}

}  // namespace quorate::scenarios
