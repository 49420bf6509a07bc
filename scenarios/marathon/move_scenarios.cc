// `mesos drain` and `mesos rebalance`, with the clients that the commands use.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/drain/rebalance.h"
#include "core/cli/drain/service_mover.h"
#include "core/client/cluster.h"
#include "core/client/framework_client.h"
#include "core/client/maintenance.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;
using MoverState = cli::ServiceMover::Outcome::State;

template <typename Nodes>
std::vector<io::Endpoint> AddressesOf(const Nodes& nodes) {
  std::vector<io::Endpoint> addresses;
  for (const auto* node : nodes) addresses.push_back(node->address());
  return addresses;
}

// One run of `mesos drain`, up to the point at which it would kill the rest.
class DrainCommand {
 public:
  DrainCommand(MarathonCluster& c, sim::AgentNode& agent,
               std::optional<io::Duration> limit = std::nullopt)
      : leader_(c.client.process(),
                {.masters = {.masters = AddressesOf(c.cluster.masters())}}),
        marathon_(c.client.process().clock(), c.client.process().network(),
                  AddressesOf(c.marathon.instances()), 10s),
        mover_(
            c.client.process().clock(), leader_, &marathon_,
            {.agent = agent.id(), .limit = limit, .marathon_is_optional = true},
            {[this](const std::string& line) {
               absl::StrAppend(&output, line, "\n");
             },
             [this](const auto& result) { outcome = result; }}) {}

  bool Ended(MoverState state) const {
    return outcome && outcome->ok() && (*outcome)->state == state;
  }

  std::string output;
  std::optional<absl::StatusOr<cli::ServiceMover::Outcome>> outcome;

 private:
  cli::LeaderClient leader_;
  client::FrameworkClient marathon_;
  cli::ServiceMover mover_;
};

json::Value AskMaster(MarathonCluster& c, const http::Request& request) {
  const io::Endpoint master = c.cluster.AwaitLeader(60s).address();
  return json::Parse(
             c.client.Call(master, request.method, request.target, request.body)
                 .body)
      .value_or(json::Value());
}

void SetActive(MarathonCluster& c, sim::AgentNode& agent, bool active) {
  using Action = cli::DrainClient::Action;
  AskMaster(c, cli::ChangeRequest({.agent = agent.id(),
                                   .action = active ? Action::kReactivate
                                                    : Action::kDeactivate}));
}

// Runs the instances of /web on the first agent, and returns that agent.
sim::AgentNode& CrowdOneAgent(sim::World& world, MarathonCluster& c,
                              absl::string_view fields) {
  const std::vector<sim::AgentNode*>& agents = c.cluster.agents();
  for (size_t i = 1; i < agents.size(); ++i) SetActive(c, *agents[i], false);
  const std::string deployment = c.Put("/web", fields);
  if (!world.RunUntil([&] { return c.Succeeded(deployment); }, 1min))
    world.FailStuck("/web is not deployed");
  for (size_t i = 1; i < agents.size(); ++i) SetActive(c, *agents[i], true);
  return *agents.front();
}

int CountOn(MarathonCluster& c, const sim::AgentNode& agent) {
  return static_cast<int>(
      std::ranges::count(c.Running("/web"), &agent, &RunningCommand::agent));
}

// Restarts the leading Marathon and the leading master, each at a random time.
void FailOverBoth(sim::World& world, MarathonCluster& c) {
  const auto random = world.NewRandom("failovers");
  const auto restart = [](auto& node) {
    node.Kill();
    node.Restart();
  };
  world.RunFor(random->Between(0s, 6s));
  restart(c.marathon.AwaitLeader());
  world.RunFor(random->Between(0s, 6s));
  restart(c.cluster.AwaitLeader(60s));
}

SCENARIO(Drain, ServicesMoveWithinTheirStrategyThroughFailovers) {
  MarathonCluster c(world);
  sim::AgentNode& agent = CrowdOneAgent(
      world, c,
      "'instances': 4, 'upgradeStrategy': {'minimumHealthCapacity': 1, "
      "'maximumOverCapacity': 0.25}");
  c.on_change = [&] {
    EXPECT_NOW(c.Count("/web") >= 4 && c.Count("/web") <= 5);
  };
  DrainCommand drain(c, agent);
  EXPECT_SOON(StrContains(drain.output, "/web: 4 left on the agent"), 30s);
  FailOverBoth(world, c);
  EXPECT_SOON(drain.outcome.has_value(), 5min);
  EXPECT_NOW(drain.Ended(MoverState::kDone) && CountOn(c, agent) == 0);
}

SCENARIO(Drain, WithoutAnyMarathonItWarnsAndGoesOn) {
  MarathonCluster c(world);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  for (auto* instance : c.marathon.instances()) instance->Kill();
  DrainCommand drain(c, agent);
  EXPECT_SOON(drain.Ended(MoverState::kDone), 1min);
  EXPECT_NOW(StrContains(
      drain.output,
      "warning: the agent's services are killed without being moved"));
}

SCENARIO(Drain, ItWaitsForAMarathonWithoutALeader) {
  MarathonCluster c(world);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  const auto instances = c.marathon.instances();
  for (auto* instance : instances) instance->Kill();
  instances[1]->Restart();
  world.RunFor(2s);
  DrainCommand drain(c, agent);
  world.RunFor(15s);
  instances[0]->Restart();
  EXPECT_SOON(drain.Ended(MoverState::kDone), 2min);
  EXPECT_NOW(!StrContains(drain.output, "without being moved"));
}

SCENARIO(Drain, AnInterruptedDrainSaysWhatLacksRoomAndCanBeRepeated) {
  MarathonCluster c(world, 2);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  sim::AgentNode& other = *c.cluster.agents()[1];
  SetActive(c, other, false);
  DrainCommand first(c, agent, 1min);
  EXPECT_SOON(first.Ended(MoverState::kWaiting), 2min);
  EXPECT_NOW(StrContains(first.output, "2 instances are waiting for offers"));
  FailOverBoth(world, c);
  world.RunFor(1min);
  EXPECT_NOW(CountOn(c, agent) == 2 && c.workload("/web").queue);
  SetActive(c, other, true);
  DrainCommand second(c, agent);
  EXPECT_SOON(second.Ended(MoverState::kDone), 1min);
  EXPECT_NOW(CountOn(c, other) == 2 && c.Starts("/web").size() == 4);
}

SCENARIO(Drain, AnUnhealthyInstanceIsLeftToMarathon) {
  MarathonCluster c(world, 1);
  sim::AgentNode& agent = CrowdOneAgent(
      world, c,
      "'env': {'STATUS': '200'}, 'healthChecks': [{'intervalSeconds': 5, "
      "'maxConsecutiveFailures': 10}]");
  DrainCommand drain(c, agent);
  EXPECT_SOON(c.workload("/web").queue != nullptr, 30s);
  c.Running("/web").front()->env["STATUS"] = "500";
  EXPECT_SOON(StrContains(drain.output, "1 instance is unhealthy"), 30s);
  REQUIRE_NOW(c.Count("/web") == 1);
  c.Running("/web").front()->env["STATUS"] = "200";
  world.RunFor(2min);
  REQUIRE_NOW(!drain.outcome && c.Count("/web") == 1);
  c.Running("/web").front()->env["STATUS"] = "500";
  EXPECT_SOON(drain.Ended(MoverState::kDone), 2min);
  EXPECT_NOW(c.Count("/web") == 0);
}

SCENARIO(Drain, ReactivatingUndoesIt) {
  MarathonCluster c(world, 1);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  DrainCommand drain(c, agent);
  EXPECT_SOON(c.workload("/web").queue != nullptr, 30s);
  SetActive(c, agent, true);
  EXPECT_SOON(drain.outcome.has_value(), 30s);
  EXPECT_NOW(absl::IsAborted(drain.outcome->status()));
  EXPECT_NOW(c.Call("DELETE", cli::DrainTarget(agent.id())).status == 200);
  FailOverBoth(world, c);
  world.RunFor(2min);
  EXPECT_NOW(c.Count("/web") == 2 && c.WaitReason("/web").empty());
  for (const auto& [id, instance] : c.workload("/web").instances.all()) {
    EXPECT_NOW(instance.staged_at < instance.spec->version + 10s);
  }
}

SCENARIO(Rebalance, ADecayedSpreadIsRestoredThroughFailovers) {
  MarathonCluster c(world);
  const bool stops_first = world.NewRandom("strategy")->Below(2) == 0;
  CrowdOneAgent(world, c,
                StrCat("'instances': 3, 'constraints': [['hostname', "
                       "'GROUP_BY']], 'upgradeStrategy': "
                       "{'maximumOverCapacity': 0, 'minimumHealthCapacity': ",
                       stops_first ? "0.5}" : "1}"));
  const auto warns = [&] {
    return StrContains(c.Call("GET", "/v2/quorate/apps").body,
                       "mesos rebalance /web");
  };
  const auto rebalance = [&](absl::string_view query) {
    const std::string body = cli::RebalanceBody(
        client::Decode<client::AgentList>(AskMaster(c, {.target = "/slaves"}))
            .value(),
        client::Decode<client::DrainReport>(
            AskMaster(c, {.target = "/maintenance/drains"}))
            .value());
    const http::Response answer =
        c.Call("POST", StrCat("/v2/quorate/rebalance", query), body);
    return cli::RebalanceLines(
        client::Decode<client::RebalancePlan>(
            json::Parse(answer.body).value_or(json::Value()))
            .value());
  };
  const std::vector<std::string> planned = rebalance("?dryRun=true");
  world.RunFor(1min);
  EXPECT_NOW(planned.size() == 2 && warns() && c.Starts("/web").size() == 3);
  c.on_change = [&] {
    EXPECT_NOW(c.Count("/web") >= (stops_first ? 2 : 3) &&
               c.Count("/web") <= (stops_first ? 3 : 4));
  };
  EXPECT_NOW(rebalance("") == planned);
  FailOverBoth(world, c);
  world.RunFor(3min);
  for (const sim::AgentNode* agent : c.cluster.agents())
    EXPECT_NOW(CountOn(c, *agent) == 1);
  EXPECT_NOW(!warns() && c.workload("/web").destinations.empty());
  EXPECT_NOW(StrContains(rebalance("").front(), "No move"));
}

}  // namespace
}  // namespace quorate::scenarios
