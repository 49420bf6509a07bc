// Renaming an app that binds a port without declaring it.

#include <map>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "core/marathon/marathon.h"
#include "scenarios/marathon/faults/setup.h"
#include "sim/world/containers.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

constexpr char kBinds[] = "test -e port-is-free && sleep 1000000";

// One agent with one port, which belongs to the task that found it free.
struct OwnPortSetup {
  explicit OwnPortSetup(sim::World& world)
      : world(world),
        cluster(world, {.agents = 1, .frameworks = 0}),
        group(world, cluster,
              {.name = "Marathon", .store = sim::AnyStore(world)},
              marathon::NewFactory({})),
        client(world, cluster.network()) {
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    sim::AgentNode& agent = *cluster.agents().front();
    auto& host = agent.containers();
    host.on_command = [this, &agent,
                       next = host.on_command](const io::ContainerSpec& spec) {
      if (next) next(spec);
      if (!holder.empty() || spec.arguments.back() == "true") return;
      container = spec.id;
      holder = spec.environment.at("MARATHON_APP_ID");
      ++binds[holder];
      sim::AppendToFile(agent.files(), spec.directory + "/port-is-free", "\n");
    };
    host.on_command_ended = [this, next = host.on_command_ended](
                                const std::string& id,
                                std::optional<int> status) {
      if (next) next(id, status);
      if (id == container) holder.clear();
    };
    Deploy("old", kBinds, /*verify=*/false);
    world.RunFor(1min);
  }

  void Deploy(const char* id, const char* command, bool verify) {
    const std::string body = absl::Substitute(
        R"({"apps":[{"id":"$0","cmd":"$1","cpus":0.1,"healthChecks":[{)"
        R"("protocol":"COMMAND","command":{"value":"true"},"delaySeconds":2}]}]})",
        id, command);
    EXPECT_NOW(client
                   .Call(group.AwaitLeader().address(), "PUT",
                         verify ? "/v2/groups/o?verify=true" : "/v2/groups/o",
                         body)
                   .status == 200);
  }
  bool IsIdle() {
    return client.Call(group.AwaitLeader().address(), "GET", "/v2/deployments")
               .body == "[]";
  }

  sim::World& world;
  std::string container;
  std::string holder;                // The app of `container`, while that runs.
  std::map<std::string, int> binds;  // By app.
  sim::Cluster cluster;
  sim::FrameworkHostGroup group;
  sim::ApiClient client;
};

SCENARIO(MarathonRenames, TheFailureOnlyNamesTheOldApp) {
  OwnPortSetup s(world);
  s.Deploy("new", kBinds, /*verify=*/false);
  world.RunFor(1min);
  EXPECT_NOW(absl::StrContains(
      s.client.Call(s.group.AwaitLeader().address(), "GET", "/v2/apps/o/new")
          .body,
      "/o/old runs on that host, and may hold a port"));
  EXPECT_NOW(s.holder == "/o/old");
  EXPECT_NOW(s.binds["/o/old"] == 1);
}

SCENARIO(MarathonRenames, OtherFailuresLeaveTheOldAppRunning) {
  OwnPortSetup s(world);
  for (const char* command : {"exit 1", "test -e port-$PORT0"}) {
    s.Deploy("new", command, /*verify=*/true);
    world.RunFor(1min);
    EXPECT_NOW(s.IsIdle() && s.holder == "/o/old" && s.binds["/o/old"] == 1);
  }
}

}  // namespace
}  // namespace quorate::scenarios
