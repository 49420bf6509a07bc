// Drains and rebalancings: first as a client runs them, and then as stored
// operations.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/crypto/secret.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/drain/rebalance.h"
#include "core/cli/drain/service_mover.h"
#include "core/master/host_operations/operation_store.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/maintenance.h"
#include "core/security/auth/config.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/world/containers.h"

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
        mover_(c.client.process().clock(), leader_, &marathon_,
               {.agent = agent.id(), .limit = limit},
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

SCENARIO(Drain, WithoutAnyMarathonItChangesNothing) {
  MarathonCluster c(world);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  for (auto* instance : c.marathon.instances()) instance->Kill();
  DrainCommand drain(c, agent);
  REQUIRE_SOON(drain.outcome.has_value(), 1min);
  EXPECT_NOW(StrContains(drain.outcome->status().message(), "--now kills"));
  EXPECT_NOW(CountOn(c, agent) == 2);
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
  EXPECT_NOW(CountOn(c, agent) == 0);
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
        client::Decode<answers::RebalancePlan>(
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

using master::HostOperation;

// The newest one, which is empty while no master leads.
HostOperation StoredDrain(MarathonCluster& c) {
  if (c.cluster.Leader() == nullptr) return {};
  const auto all =
      master::ReadOperations(c.cluster.Leader()->role()->registry());
  return all.empty() ? HostOperation() : all.rbegin()->second;
}

// Returns as soon as the request is stored, and so before its first step.
void RequestDrain(sim::World& world, MarathonCluster& c, sim::AgentNode& agent,
                  absl::string_view fields = "") {
  const io::Endpoint leader = c.cluster.AwaitLeader(60s).address();
  const uint64_t before = StoredDrain(c).number();
  c.client.Send(
      leader, "POST", "/maintenance/drains",
      absl::StrReplaceAll(StrCat("{'agent': '", agent.id(), "'", fields, "}"),
                          {{"'", "\""}}),
      [](const http::Response&) {});
  EXPECT_SOON(StoredDrain(c).number() > before, 1min);
}

void AwaitDrainStep(sim::World& world, MarathonCluster& c,
                    HostOperation::Step step) {
  const auto reached = [&] {
    const HostOperation drain = StoredDrain(c);
    return !drain.steps().empty() && drain.steps(0) == step;
  };
  EXPECT_SOON(reached(), 3min);
}

HostOperation AwaitDrainEnd(sim::World& world, MarathonCluster& c) {
  if (!world.RunUntil([&] { return master::HasEnded(StoredDrain(c)); }, 5min))
    world.FailStuck("a drain does not end: " +
                    StoredDrain(c).ShortDebugString());
  return StoredDrain(c);
}

// Returns false if it is too late.
bool CancelDrain(MarathonCluster& c) {
  return AskMaster(c, {.method = "DELETE",
                       .target = "/maintenance/drains?operation=" +
                                 master::IdOf(StoredDrain(c))})
      .is_object();
}

std::string DrainStateOf(MarathonCluster& c, const std::string& agent_id) {
  return std::string(
      AskMaster(c, cli::ReportRequest(agent_id))["agents"][0]["state"]
          .AsString());
}

bool HasMarks(MarathonCluster& c) {
  return std::ranges::any_of(
      c.workload("/web").instances.all(),
      [](const auto& each) { return each.second.move_requested; });
}

void FailOverOne(MarathonCluster& c, bool of_master) {
  sim::Node* node = &c.cluster.AwaitLeader(60s);
  if (!of_master) node = &c.marathon.AwaitLeader();
  node->Kill();
  node->Restart();
}

constexpr HostOperation::Step kDrainSteps[] = {
    HostOperation::CHECK,      HostOperation::MOVE_VOLUMES,
    HostOperation::DEACTIVATE, HostOperation::MOVE_INSTANCES,
    HostOperation::KILL,       HostOperation::AWAIT_EMPTY};

SCENARIO(StoredDrain, ItGoesOnAfterAFailoverAtEachStep) {
  MarathonCluster c(world, 2);
  CrowdOneAgent(world, c, "'instances': 2");
  c.on_change = [&] { EXPECT_NOW(c.Count("/web") >= 2); };
  for (const HostOperation::Step step : kDrainSteps) {
    for (const bool of_master : {true, false}) {
      REQUIRE_NOW(!world.failure());
      sim::AgentNode& agent = *c.Running("/web").front()->agent;
      RequestDrain(world, c, agent, ", 'move_volumes': true");
      AwaitDrainStep(world, c, step);
      FailOverOne(c, of_master);
      EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
      EXPECT_NOW(CountOn(c, agent) == 0 &&
                 DrainStateOf(c, agent.id()) == "DRAINED");
      SetActive(c, agent, true);
      world.RunFor(20s);
    }
  }
}

SCENARIO(StoredDrain, ACancellationAtEachStepPutsTheAgentBack) {
  MarathonCluster c(world, 2);
  CrowdOneAgent(world, c, "'instances': 2");
  c.on_change = [&] { EXPECT_NOW(c.Count("/web") >= 2); };
  const auto random = world.NewRandom("failovers");
  for (const HostOperation::Step step : kDrainSteps) {
    REQUIRE_NOW(!world.failure());
    sim::AgentNode& agent = *c.Running("/web").front()->agent;
    RequestDrain(world, c, agent, ", 'move_volumes': true");
    AwaitDrainStep(world, c, step);
    EXPECT_NOW(CancelDrain(c));
    FailOverOne(c, random->Below(2) == 0);
    EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::CANCELLED);
    world.RunFor(1min);
    EXPECT_NOW(DrainStateOf(c, agent.id()) == "ACTIVE" && !HasMarks(c) &&
               c.Count("/web") == 2);
  }
}

SCENARIO(StoredDrain, ARetirementSurvivesFailoversAndIsFinalFromItsKills) {
  MarathonCluster c(world, 2);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  const std::string id = agent.id();
  c.on_change = [&] { EXPECT_NOW(c.Count("/web") >= 2); };
  RequestDrain(world, c, agent, ", 'mark_gone': true");
  AwaitDrainStep(world, c, HostOperation::CHECK_VOLUMES);
  FailOverOne(c, /*of_master=*/true);
  AwaitDrainStep(world, c, HostOperation::KILL);
  EXPECT_NOW(!CancelDrain(c));
  FailOverOne(c, /*of_master=*/true);
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
  EXPECT_NOW(DrainStateOf(c, id) == "GONE");
}

SCENARIO(StoredDrain, AMarathonThatIsAwayCausesNoKill) {
  MarathonCluster c(world, 2);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  c.on_change = [&] { EXPECT_NOW(c.Count("/web") >= 2); };
  for (auto* instance : c.marathon.instances()) instance->Kill();
  RequestDrain(world, c, agent);
  EXPECT_NOW(StrContains(AwaitDrainEnd(world, c).error(), "does not answer"));
  EXPECT_NOW(DrainStateOf(c, agent.id()) == "ACTIVE");

  sim::AgentNode& empty = *c.cluster.agents()[1];
  RequestDrain(world, c, empty);
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
  for (auto* instance : c.marathon.instances()) instance->Restart();
  c.marathon.AwaitLeader();
  RequestDrain(world, c, agent);
  EXPECT_SOON(HasMarks(c), 1min);
  for (auto* instance : c.marathon.instances()) instance->Kill();
  SetActive(c, empty, true);
  world.RunFor(3min);
  EXPECT_NOW(CountOn(c, agent) == 2 && !master::HasEnded(StoredDrain(c)));
  for (auto* instance : c.marathon.instances()) instance->Restart();
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
}

bool DrainsMention(MarathonCluster& c, absl::string_view text) {
  const io::Endpoint master = c.cluster.AwaitLeader(60s).address();
  return StrContains(c.client.Call(master, "GET", "/maintenance/drains").body,
                     text);
}

SCENARIO(StoredDrain, AMarathonThatIsGoneIsPassedOverOnlyOnRequest) {
  MarathonCluster c(world, 2);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  sim::AgentNode& empty = *c.cluster.agents()[1];
  for (auto* instance : c.marathon.instances()) instance->Kill();
  RequestDrain(world, c, empty, ", 'mark_gone': true");
  EXPECT_NOW(StrContains(AwaitDrainEnd(world, c).error(), "--leave_volumes"));
  RequestDrain(world, c, empty, ", 'mark_gone': true, 'leave_volumes': true");
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
  RequestDrain(world, c, agent, ", 'now': true");
  EXPECT_SOON(c.Count("/web") == 0, 1min);
}

// Compose's default order of an update.
constexpr char kStopsBeforeMoving[] =
    "'upgradeStrategy': {'minimumHealthCapacity': 0, 'maximumOverCapacity': "
    "0}, 'maxLaunchDelaySeconds': 40";

SCENARIO(StoredDrain, ItWaitsForAReplacementThatStartsAfterTheStop) {
  MarathonCluster c(world, 2);
  sim::AgentNode& agent = CrowdOneAgent(world, c, kStopsBeforeMoving);
  auto& faults = c.cluster.agents()[1]->containers().faults;
  faults.fork_fails = 1;
  RequestDrain(world, c, agent);
  EXPECT_SOON(c.Count("/web") == 0, 1min);
  FailOverBoth(world, c);
  world.RunFor(2min);
  EXPECT_NOW(!master::HasEnded(StoredDrain(c)));
  RequestDrain(world, c, agent, ", 'kill': false");
  world.RunFor(1min);
  EXPECT_NOW(!master::HasEnded(StoredDrain(c)) &&
             DrainsMention(c, "/web: 0 of 1 instances are up"));
  faults.fork_fails = 0;
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
  EXPECT_NOW(c.Count("/web") == 1 &&
             world.now() - c.Starts("/web").back() > 4s);
}

SCENARIO(StoredDrain, AServiceWithoutRoomIsNamedAndPreventsARetirement) {
  MarathonCluster c(world, 1);
  sim::AgentNode& agent = CrowdOneAgent(world, c, kStopsBeforeMoving);
  RequestDrain(world, c, agent, ", 'mark_gone': true");
  world.RunFor(2min);
  EXPECT_NOW(DrainStateOf(c, agent.id()) == "DEACTIVATED");
  RequestDrain(world, c, agent);
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
  EXPECT_NOW(DrainsMention(c, "warning: /web: 0 of 1 instances are up"));
}

SCENARIO(StoredDrain, AnAppThatCrashesAnywayDoesNotHoldIt) {
  MarathonCluster c(world, 2);
  c.Put("/web", StrCat("'cmd': 'sleep 3; exit 1', ", kStopsBeforeMoving));
  REQUIRE_SOON(c.Starts("/web").size() > 2 && c.Count("/web") == 1, 1min);
  RequestDrain(world, c, *c.Running("/web").front()->agent);
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::SUCCEEDED);
}

SCENARIO(StoredDrain, OneThatNobodyHasRunForLongResumesOnlyIfThatIsSafe) {
  MarathonCluster c(world, 1);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 1");
  const auto state_after = [&](io::Duration outage) {
    for (sim::MasterNode* node : c.cluster.masters()) node->Kill();
    world.RunFor(outage);
    for (sim::MasterNode* node : c.cluster.masters()) node->Restart();
    world.RunFor(2min);
    return StoredDrain(c).state();
  };
  RequestDrain(world, c, agent);
  EXPECT_NOW(state_after(2min) == HostOperation::FAILED &&
             DrainStateOf(c, agent.id()) == "ACTIVE");
  RequestDrain(world, c, agent);
  world.RunFor(10s);
  EXPECT_NOW(state_after(2min) == HostOperation::RUNNING);
  RequestDrain(world, c, agent, ", 'mark_gone': true");
  world.RunFor(3min);
  EXPECT_NOW(state_after(5s) == HostOperation::RUNNING);
  EXPECT_NOW(state_after(2min) == HostOperation::FAILED);
}

SCENARIO(StoredDrain, AReactivationOrANewerDrainEndsIt) {
  MarathonCluster c(world, 1);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 2");
  RequestDrain(world, c, agent, ", 'mark_gone': true");
  EXPECT_SOON(HasMarks(c), 1min);
  // The newer one must undo what the older one has done.
  RequestDrain(world, c, agent, ", 'kill': false");
  AwaitDrainStep(world, c, HostOperation::MOVE_INSTANCES);
  const json::Value list = AskMaster(c, {.target = "/maintenance/drains"});
  EXPECT_NOW(list["operations"][0]["state"].AsString() == "cancelled");
  EXPECT_NOW(CancelDrain(c));
  AwaitDrainEnd(world, c);
  EXPECT_NOW(DrainStateOf(c, agent.id()) == "ACTIVE" && !HasMarks(c));
  EXPECT_NOW(c.Starts("/web").size() == 2);

  RequestDrain(world, c, agent);
  EXPECT_SOON(HasMarks(c), 1min);
  c.on_change = [&] { EXPECT_NOW(c.Count("/web") >= 2); };
  SetActive(c, agent, true);
  EXPECT_NOW(AwaitDrainEnd(world, c).state() == HostOperation::CANCELLED);
  EXPECT_NOW(!HasMarks(c));
}

// The masters allow everything to all three users.
SCENARIO(StoredDrain, MarathonAppliesItsOwnRights) {
  MarathonCluster c(world, 2);
  sim::AgentNode& agent = CrowdOneAgent(world, c, "'instances': 1");
  const auto logins = [](const char* text, bool required) {
    auto config = std::make_shared<auth::Config>();
    config->credentials = auth::Source{text};
    config->http_readwrite = required;
    return config;
  };
  for (sim::MasterNode* node : c.cluster.masters()) {
    node->ChangeFlags([&](auto& flags) {
      flags.security = logins("admin pw\nreader pw\nstranger pw\n", false);
    });
    node->Kill();
  }
  for (auto* node : c.marathon.instances()) {
    node->ChangeFlags([&](auto& flags) {
      flags.security = logins("admin pw\nreader pw\n", true);
      flags.rights = auth::Source{
          R"({"administer": ["admin", "stranger"], "read": ["reader"]})"};
    });
    node->Kill();
  }
  c.cluster.EndDisturbances();
  c.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  c.marathon.AwaitLeader();
  for (const auto& [user, state] :
       {std::pair("reader", HostOperation::REFUSED),
        std::pair("stranger", HostOperation::UNSUPPORTED),
        std::pair("admin", HostOperation::SUCCEEDED)}) {
    EXPECT_NOW(DrainStateOf(c, agent.id()) == "ACTIVE" &&
               c.Starts("/web").size() == 1);
    c.client.set_authorization(crypto::BasicAuthorization({user, "pw"}));
    RequestDrain(world, c, agent);
    EXPECT_NOW(AwaitDrainEnd(world, c).state() == state);
  }
}

SCENARIO(StoredRebalance, ItIsCancelledOrGoesOnThroughFailovers) {
  MarathonCluster c(world);
  sim::AgentNode& crowded = CrowdOneAgent(world, c, "'instances': 3");
  c.on_change = [&] { EXPECT_NOW(c.Count("/web") >= 3); };
  const auto shows = [&](size_t index, const char* key, const char* value) {
    return c.Get("/v2/quorate/operations")["operations"][index][key]
               .AsString() == value;
  };
  // Agents that were just cut off are still listed, but start nothing.
  for (size_t i : {1, 2})
    c.cluster.network().Cut(c.cluster.agents()[i]->ip(),
                            c.cluster.AwaitLeader(60s).ip());
  EXPECT_NOW(c.Call("POST", "/v2/quorate/rebalance", "{}").status == 200 &&
             HasMarks(c));
  EXPECT_NOW(
      c.Call("DELETE", "/v2/quorate/operations?operation=rebalance-1").status ==
      200);
  c.cluster.network().ClearAllFaults();
  world.RunFor(2min);
  EXPECT_NOW(shows(0, "state", "cancelled") && !HasMarks(c) &&
             CountOn(c, crowded) == 3);

  EXPECT_NOW(c.Call("POST", "/v2/quorate/rebalance/web", "{}").status == 200);
  FailOverOne(c, /*of_master=*/false);
  for (int i = 0; i < 2000 && shows(1, "step", "moving instances"); ++i)
    world.RunFor(50ms);
  FailOverOne(c, /*of_master=*/false);
  FailOverOne(c, /*of_master=*/true);
  world.RunFor(3min);
  EXPECT_NOW(shows(1, "state", "succeeded"));
  for (const sim::AgentNode* agent : c.cluster.agents())
    EXPECT_NOW(CountOn(c, *agent) == 1);
}

}  // namespace
}  // namespace quorate::scenarios
