// Health checks and pods while masters, agents and links fail.

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/tasks/task_framework.h"
#include "sim/cluster.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;
using sim::AgentNode;
using sim::Cluster;

constexpr char kProbe[] = "test -e ok";

// Kills an agent or the leader, or cuts an agent off, and heals that within a
// few seconds. No task has a reason to end.
void Disturb(sim::World& world, Cluster& c, io::Random& random) {
  AgentNode& agent = *c.agents()[random.Below(c.agents().size())];
  sim::Node* victim = &agent;
  if (sim::MasterNode* leader = c.Leader();
      leader != nullptr && random.Below(3) == 0) {
    victim = leader;
  }
  if (random.Below(3) == 0) {
    c.Cut({*victim}, c.Others(*victim));
  } else {
    victim->Kill();
  }
  world.RunFor(random.Between(1ms, 5s));
  c.Heal();
  victim->Restart();
}

// Counts the starts of each task's command, on all agents.
std::shared_ptr<std::map<std::string, int>> CountStarts(Cluster& c) {
  auto starts = std::make_shared<std::map<std::string, int>>();
  for (AgentNode* agent : c.agents()) {
    auto& hook = agent->containers().on_command;
    hook = [starts, previous = hook](const io::ContainerSpec& spec) {
      previous(spec);
      const auto task = spec.environment.find("TASK");
      if (task == spec.environment.end() || spec.arguments[2] == kProbe) return;
      ++(*starts)[task->second];
    };
  }
  return starts;
}

bool NothingRuns(Cluster& c) {
  return std::ranges::all_of(c.agents(), [](AgentNode* agent) {
    return agent->containers().Running().empty();
  });
}

bool Reports(TaskFramework& framework, const std::string& id, bool healthy) {
  const auto& updates = framework.Updates(id);
  return !updates.empty() && updates.back().has_healthy() &&
         updates.back().healthy() == healthy;
}

int HealthChanges(const std::vector<TaskStatus>& updates) {
  int changes = 0;
  for (size_t i = 1; i < updates.size(); ++i) {
    changes += updates[i].healthy() != updates[i - 1].healthy();
  }
  return changes;
}

// Each spell of failure is shorter than the limit, so the task survives. The
// framework ends up with the true state, and the last spell kills the task.
SCENARIO(Health, FlappingBelowTheLimitNeverKills) {
  Cluster c(world, AnyElection(world));
  auto& framework = c.Add<TaskFramework>("tasks", c.master_location());
  c.Supervise();
  c.AwaitRegistered(60s);
  const auto random = world.NewRandom("flapping");
  std::string script = "touch ok; sleep 5";
  for (int i = 0; i < 12; ++i)
    script += "; rm ok; sleep 2.5; touch ok; sleep 5";
  script += "; sleep 400; rm ok; sleep 100000";
  // A command task checks by itself; a pod's check needs the agent.
  const TaskInfo task = WithHealthCheck(ScriptTask("t", script), kProbe, 30);
  random->Below(2) == 0 ? framework.Launch(task)
                        : framework.LaunchGroup({task});
  EXPECT_SOON(HealthChanges(framework.Updates("t")) >= 3, 2min);
  for (int i = 0; i < 8; ++i) {
    Disturb(world, c, *random);
    world.RunFor(random->Between(3s, 10s));
  }
  world.RunFor(3min);
  EXPECT_NOW(Reports(framework, "t", true) && !framework.Ended("t"));
  EXPECT_SOON(framework.Ended("t"), 10min);
  EXPECT_SOON(framework.Updates("t").back().state() == mesos::v1::TASK_KILLED,
              1min);
  EXPECT_NOW(Reports(framework, "t", false));
  EXPECT_SOON(NothingRuns(c), 1min);
  c.AwaitSettled();
}

// A check that the agent could not run says nothing about the task.
SCENARIO(Health, AgentCrashesDoNotMakeATaskUnhealthy) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  auto& framework = c.Add<TaskFramework>("tasks", c.master_location());
  c.AwaitRegistered(60s);
  const auto random = world.NewRandom("crashes");
  framework.LaunchGroup({WithHealthCheck(
      ScriptTask("t", "touch ok; sleep 100000"), "sleep 0.9; test -e ok", 1)});
  EXPECT_SOON(Reports(framework, "t", true), 1min);
  for (int i = 0; i < 20; ++i) {
    c.agents()[0]->Kill();
    world.RunFor(random->Between(1ms, 30s));
    c.agents()[0]->Restart();
    world.RunFor(random->Between(1ms, 6s));
  }
  c.AwaitSettled();
  EXPECT_NOW(Reports(framework, "t", true) && !framework.Ended("t"));
  EXPECT_NOW(HealthChanges(framework.Updates("t")) == 1);
}

// Faults hit at every point of a launch. The second task of each group would
// run forever, so it ends only if the failure of the first takes it along.
SCENARIO(Pods, AGroupStartsOnceAndEndsTogether) {
  sim::ClusterOptions options = AnyElection(world);
  options.agents = 2;
  Cluster c(world, options);
  auto& framework = c.Add<TaskFramework>("tasks", c.master_location());
  c.Supervise();
  c.AwaitRegistered(60s);
  const auto starts = CountStarts(c);
  const auto random = world.NewRandom("pods");
  std::vector<std::string> ids;
  for (int pod = 0; pod < 10; ++pod) {
    const std::string first = absl::StrCat("fails", pod);
    const std::string second = absl::StrCat("serves", pod);
    ids.insert(ids.end(), {first, second});
    framework.LaunchGroup(
        {ScriptTask(first,
                    absl::StrCat("sleep ", random->Below(8), "; exit 3")),
         WithHealthCheck(ScriptTask(second, "touch ok; sleep 100000"), kProbe,
                         3)});
    if (random->Below(4) == 0) framework.KillTask(second);
    world.RunUntil([&] { return framework.Unsettled().empty(); }, 1min);
    world.RunFor(random->Between(0ms, random->Below(2) == 0 ? 60ms : 5000ms));
    Disturb(world, c, *random);
  }
  const auto ended = [&](const std::string& id) { return framework.Ended(id); };
  EXPECT_SOON(std::ranges::all_of(ids, ended) && NothingRuns(c), 15min);
  c.AwaitSettled();
  int exits = 0;
  for (const std::string& id : ids) {
    EXPECT_SAFE((*starts)[id] <= 1);
    for (const TaskStatus& update : framework.Updates(id)) {
      EXPECT_SAFE(update.state() != mesos::v1::TASK_FINISHED);
      EXPECT_SAFE(update.state() != mesos::v1::TASK_RUNNING ||
                  (*starts)[id] == 1);
      exits += absl::EndsWith(update.message(), "exited with status 3");
    }
  }
  EXPECT_NOW(exits > 0);
}

}  // namespace
}  // namespace quorate::scenarios
