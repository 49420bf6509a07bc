// State that survives a failover (frameworks, removed frameworks and gone
// agents), and limits on the removal of agents.

#include <functional>
#include <string>
#include <vector>

#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::FrameworkNode;
using sim::MasterNode;

// Changes the masters' flags before they first serve.
void SetFlags(sim::Cluster& c,
              const std::function<void(master::MasterOptions&)>& change) {
  for (MasterNode* master : c.masters()) {
    master->ChangeFlags(change);
    master->Kill();
  }
  for (MasterNode* master : c.masters()) master->Restart();
}

bool IsListed(MasterNode& leader, const std::string& framework_id) {
  return leader.leads() &&
         leader.role()->cluster().FindFramework(framework_id) != nullptr;
}

bool HasEnded(MasterNode& leader, const std::string& framework_id) {
  return leader.leads() && leader.role()->registry().HasEnded(framework_id);
}

int UnreachableAgents(Cluster& c) {
  MasterNode* leader = c.Leader();
  return leader == nullptr
             ? 0
             : static_cast<int>(
                   leader->role()->registry().unreachable().size());
}

}  // namespace

// A framework that was torn down stays removed under every later leader. An
// agent that missed the teardown ends the framework's task when it returns, and
// a scheduler that uses the id is notified of the removal.
SCENARIO(Failover, AnEndedFrameworkStaysEnded) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  c.Supervise();
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 3000");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = framework.id();
  AgentNode* const found = c.AgentWithId(framework.AgentOf("long"));
  EXPECT_NOW(found != nullptr);
  AgentNode& agent = *found;
  c.Cut({agent}, c.Others(agent));
  const auto call = c.console().TearDown(id);
  EXPECT_SOON(call->status != 0, 60s);
  for (int turn = 0; turn < 2; ++turn) {
    c.AwaitLeader(60s).Kill();
    world.RunFor(random->Between(0s, 20s));
  }
  c.Heal();
  MasterNode& next = c.AwaitLeader(60s);
  EXPECT_NOW(HasEnded(next, id));
  EXPECT_SOON(!framework.id().empty() && framework.id() != id, 180s);
  EXPECT_NOW(framework.errors().back() == "Framework has been removed");
  c.AwaitRegistered(180s);
  EXPECT_SOON(c.checks().task_truth().running() == 0, 60s);
  c.AwaitService();
  c.AwaitSettled();
}

// A new leader knows its predecessor's frameworks before they or any agent
// reregister, and counts their failover_timeout from its own election.
SCENARIO(Failover, AFrameworkThatStaysAwayIsRemovedByTheNextLeader) {
  Cluster c(world, {.masters = 3,
                    .quorum = 2,
                    .agents = 1,
                    .framework = {.failover_timeout = 700s},
                    .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 3000");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = framework.id();
  AgentNode& agent = *c.agents().front();
  c.Cut({agent}, c.Others(agent));
  framework.Kill();
  world.RunFor(300s);
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  EXPECT_NOW(IsListed(next, id));
  world.RunFor(690s);
  EXPECT_NOW(IsListed(next, id));
  EXPECT_SOON(HasEnded(next, id), 30s);
  EXPECT_NOW(c.checks().task_truth().running() == 1);
  c.Heal();
  EXPECT_SOON(c.checks().task_truth().running() == 0, 180s);
  framework.Restart();
  EXPECT_SOON(framework.subscribed() && framework.id() != id, 60s);
}

// An operator can tear down a framework that has not resubscribed after a
// failover, which ends its tasks.
SCENARIO(Failover, AFrameworkThatIsAwayIsTornDown) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 3000");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = framework.id();
  framework.Kill();
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  // The teardown may come before or after the agent reregisters.
  world.RunFor(random->Between(0s, 20s));
  const auto call = c.console().TearDown(id);
  EXPECT_SOON(call->status == 200, 60s);
  EXPECT_NOW(HasEnded(next, id));
  EXPECT_SOON(c.checks().task_truth().running() == 0, 120s);
  framework.Restart();
  EXPECT_SOON(framework.subscribed() && framework.id() != id, 60s);
}

// An agent that an operator has marked gone is never readmitted, by any leader.
// It is ordered to shut down, ends its tasks, and registers as a new agent. In
// every case its framework is notified that the task is gone.
SCENARIO(Failover, AnAgentThatIsGoneStaysGone) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  c.Supervise();
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 3000");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = c.framework().AgentOf("long");
  AgentNode* const found = c.AgentWithId(id);
  REQUIRE_NOW(found != nullptr);
  AgentNode& agent = *found;
  // The agent learns of it at once, later, or from the next leader.
  const uint64_t where = random->Below(3);
  if (where != 0) c.Cut({agent}, c.Others(agent));
  if (where == 2) EXPECT_SOON(UnreachableAgents(c) == 1, 180s);
  const auto call = c.console().MarkGone(id);
  REQUIRE_SOON(call->status == 200, 60s);
  c.AwaitTask("long", "TASK_GONE_BY_OPERATOR", 120s);
  c.AwaitLeader(60s).Kill();
  world.RunFor(random->Between(0s, 20s));
  c.Heal();
  c.AwaitRegistered(180s);
  REQUIRE_NOW(c.Leader() != nullptr && c.Registered(*c.Leader()));
  EXPECT_SAFE(agent.id() != id);
  EXPECT_SOON(c.checks().task_truth().running() == 0, 60s);
  c.AwaitService();
  c.AwaitSettled();
}

// If most agents are missing after a failover, the new leader is more likely
// partitioned than the agents dead. It reports nothing about their tasks until
// they return.
SCENARIO(Failover, MostAgentsAreMissingAndWaitedFor) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 3, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("long", "sleep 1500");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  for (AgentNode* agent : c.agents()) c.Cut({*agent}, c.Others(*agent));
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  world.RunFor(1300s);
  EXPECT_NOW(UnreachableAgents(c) == 0 && next.leads());
  EXPECT_NOW(c.framework().States("long").back() == "TASK_RUNNING");
  c.Heal();
  c.AwaitRegistered(180s);
  c.AwaitTask("long", "TASK_FINISHED", 600s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// Agents are marked unreachable no faster than --agent_unreachable_rate_limit
// allows. An agent that returns before its turn is never marked.
SCENARIO(Partition, AgentsAreUnreachableAtALimitedRate) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 3, .network = DrawNetwork(world)});
  SetFlags(c, [](master::MasterOptions& options) {
    options.agent_unreachable_rate_limit =
        master::RateLimit{1, std::chrono::minutes(10)};
  });
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(180s);
  const std::vector<std::string> ids = c.AgentIds();
  for (AgentNode* agent : c.agents()) c.Cut({*agent}, c.Others(*agent));
  EXPECT_SOON(UnreachableAgents(c) == 1, 180s);
  world.RunFor(random->Between(60s, 500s));
  EXPECT_NOW(UnreachableAgents(c) == 1);
  c.Heal();
  c.AwaitRegistered(180s);
  world.RunFor(1300s);
  EXPECT_NOW(UnreachableAgents(c) == 0 && c.AgentIds() == ids);
  c.AwaitService();
}

}  // namespace quorate::scenarios
