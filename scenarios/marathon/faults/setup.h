// Three agents and a checked Marathon, for the scenarios of this directory.

#ifndef QUORATE_SCENARIOS_MARATHON_FAULTS_SETUP_H_
#define QUORATE_SCENARIOS_MARATHON_FAULTS_SETUP_H_

#include <algorithm>
#include <memory>

#include "scenarios/marathon/faults/checked_marathon.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/operator.h"

namespace quorate::scenarios {

struct MarathonSetup {
  explicit MarathonSetup(sim::World& world, int instances = 3,
                         const framework_host::FrameworkFactory& factory =
                             CheckedMarathon::Factory())
      : MarathonSetup(world, instances, factory, sim::AnyStore(world),
                      /*builtin_election=*/false) {}
  MarathonSetup(sim::World& world, int instances,
                const framework_host::FrameworkFactory& factory,
                sim::StoreKind store, bool builtin_election)
      : world(world),
        random(world.NewRandom(kScenarioStream)),
        bed(world,
            {.agents = 3,
             .builtin_election = builtin_election,
             .frameworks = 0},
            {.name = CheckedMarathon::kName,
             .store = store,
             .instances = instances},
            factory) {
    cluster.AwaitRegistered(120s);
    group.AwaitLeader();
  }

  // Returns when the change is acknowledged.
  void Put(const TestApp& app) {
    const CheckedMarathon::Outcome outcome =
        marathon.Put(group.AwaitLeader(), app);
    EXPECT_SOON(outcome->has_value(), 60s);
    EXPECT_NOW(*outcome == 200 || *outcome == 201);
  }

  void Deploy(const TestApp& app) {
    Put(app);
    marathon.AwaitSettled(2min);
  }

  // From now on the hosts must always run between `fewest` and `most` tasks.
  void Require(const TestApp& app, size_t fewest, size_t most) {
    tasks.on_change = [this, id = app.id, fewest, most] {
      const size_t running = tasks.Running(id).size();
      EXPECT_NOW(running >= fewest && running <= most);
    };
  }

  // Whether exactly the instances of `app` run, all with its command.
  bool Runs(const TestApp& app) {
    const auto running = tasks.Running(app.id);
    return std::ssize(running) == app.instances &&
           std::ranges::all_of(running, [&](const auto& task) {
             return task->command() == app.Command();
           });
  }

  // The agent of one of the app's instances, or null.
  sim::AgentNode* AgentOf(const TestApp& app) {
    const auto running = tasks.Running(app.id);
    return running.empty() ? nullptr : &running.front()->agent();
  }

  bool RunsOn(const TestApp& app, const sim::AgentNode& agent) {
    return std::ranges::count(tasks.Running(app.id), &agent, &Task::host) > 0;
  }

  sim::World& world;
  const std::unique_ptr<io::Random> random;
  sim::stack::Testbed bed;
  sim::stack::Operator master{bed};
  sim::Cluster& cluster = bed.cluster;
  sim::FrameworkHostGroup& group = bed.marathon;
  sim::stack::Instances& tasks = bed.instances;
  sim::ApiClient& client = master.client;
  CheckedMarathon marathon{bed, client};
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_FAULTS_SETUP_H_
