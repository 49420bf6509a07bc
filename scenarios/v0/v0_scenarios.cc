// Schedulers and executors on v0 drivers.

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/framework/v0/messenger.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;

sim::ClusterOptions V0Cluster(sim::World& world) {
  sim::ClusterOptions options = AnyElection(world);
  options.framework.has_executor = true;
  options.framework.v0 = {.scheduler = true, .executor = true};
  return options;
}

void Run(Cluster& c, const std::string& task_id, const std::string& command) {
  c.framework().Launch(task_id, command);
  c.AwaitTask(task_id, "TASK_RUNNING", Cluster::kLaunchBound);
}

SCENARIO(V0Drivers, UnreadMessagesHaveOneLimit) {
  Cluster c(world, V0Cluster(world));
  sim::ApiClient server(world, c.network());
  v0::Messenger messenger(server.process(), {}, {"master", {"10.0.21.1", 1}});
  const std::string owed(30 << 20, 'x');
  std::vector<std::unique_ptr<v0::Link>> links;
  for (int i = 0; i < 10; ++i) {
    links.push_back(
        messenger.Open(messenger.self(), {"driver", {"10.0.21.1", 2}}));
    links.back()->Send("Message", owed);
  }
  size_t unread = 0;
  for (const auto& link : links) unread += link->queued_bytes();
  EXPECT_NOW(unread <= v0::Messenger::kMaxUnreadBytes);
  EXPECT_NOW(links.front()->broken() && !links.back()->broken());
}

// One task ends while its agent is down, so its update must be asked for.
SCENARIO(V0Drivers, TasksSurviveFailoversAndAnAgentRestart) {
  Cluster c(world, V0Cluster(world));
  c.AwaitRegistered(Cluster::kAgentsBound);
  Run(c, "service", "sleep 100000");
  const std::string id = c.framework().id();

  sim::MasterNode& old = c.AwaitLeader(Cluster::kLeaderBound);
  old.Kill();
  c.AwaitLeaderOtherThan(old, Cluster::kLeaderBound);
  old.Restart();
  c.AwaitRegistered(Cluster::kAgentsBound);
  c.framework().Kill();
  c.framework().Restart();

  Run(c, "batch", "sleep 20");
  c.agents()[0]->Kill();
  world.RunFor(30s);
  c.agents()[0]->Restart();
  c.AwaitTask("batch", "TASK_FINISHED", Cluster::kAgentsBound);
  EXPECT_NOW(Undisturbed(c.framework().States("service")));
  EXPECT_NOW(c.framework().id() == id);
  c.framework().KillTask("service");
  c.AwaitTask("service", "TASK_KILLED", 60s);
  c.AwaitSettled();
}

// The framework is told, and can then take itself back from the v1 scheduler.
SCENARIO(V0Drivers, AV1SchedulerTakesOverAndBack) {
  Cluster c(world, V0Cluster(world));
  c.AwaitRegistered(Cluster::kAgentsBound);
  Run(c, "service", "sleep 100000");
  c.framework().SubscribeTwice();
  const std::vector<std::string>& errors = c.framework().errors();
  // The second scheduler may leave before it has found the leader.
  for (int i = 0; i < 20 && errors.empty(); ++i) {
    world.RunFor(5s);
    if (errors.empty()) c.framework().SubscribeTwice();
  }
  EXPECT_NOW(std::ranges::count(errors, "Framework failed over") > 0);
  Run(c, "next", "sleep 1");
  c.AwaitSettled();
  EXPECT_NOW(Undisturbed(c.framework().States("service")));
}

}  // namespace
}  // namespace quorate::scenarios
