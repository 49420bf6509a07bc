// Swarm.AgentTrust: agents have no logins and may reserve nothing themselves.
// While all servers have faults, an operator reserves on one and reads from it.
// After healing that agent is registered and readable, and another one with a
// copy of its reservations is refused. Only the user whom the agents' ACLs name
// gets a terminal through the master.

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/protocol/exec/exec_client.h"
#include "core/security/auth/ticket.h"
#include "scenarios/scenario.h"
#include "scenarios/secrets/protected_cluster.h"
#include "sim/swarms/node_faults.h"

namespace quorate::scenarios {
namespace {

constexpr char kMasterAcls[] = R"({"reserve_resources": [
    {"principals": {"values": ["agent"]}, "roles": {"type": "NONE"}}]})";
constexpr char kAgentAcls[] = R"({"permissive": false, "view_flags": [
    {"principals": {"values": ["admin"]}, "flags": {"type": "ANY"}}],
  "launch_nested_container_sessions_as_user": [
    {"principals": {"values": ["admin"]}, "users": {"type": "ANY"}}],
  "launch_nested_container_sessions_under_parent_with_user": [
    {"principals": {"values": ["admin"]}, "users": {"type": "ANY"}}],
  "attach_containers_input": [
    {"principals": {"values": ["admin"]}, "users": {"type": "ANY"}}],
  "wait_nested_containers": [
    {"principals": {"values": ["admin"]}, "users": {"type": "ANY"}}]})";
constexpr char kGreeting[] = R"(["/bin/sh", "-c", "sleep 1; echo hi; exit 3"])";
constexpr char kGreeted[] = "{\"output\":\"aGkK\"}\n{\"exit\":3}\n";
constexpr char kResourcesDirectory[] = "/var/lib/mesos/meta/resources";

sim::Plan DrawTrustPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("agent trust plan");
  sim::Plan plan = sim::NodeFaults::Draw(*random);
  plan.Add({"reserve", Kind::kWork, 100 + random->Below(1000), 0, 10000});
  plan.Add({"read-agent", Kind::kWork, 50 + random->Below(500), 0, 10000});
  plan.Add({"open-terminal", Kind::kWork, 50 + random->Below(200), 0, 10000});
  return plan;
}

// The target that opens a terminal in a task that is running now.
std::string TerminalTarget(ProtectedCluster& c) {
  const json::Value tasks = c.Insist({"GET", "/tasks"}, "TASK_RUNNING");
  std::string id;
  for (const json::Value& task : tasks["tasks"].items()) {
    if (task["state"].AsString() == "TASK_RUNNING")
      id = std::string(task["id"].AsString());
  }
  return "/ui/terminal?rows=24&columns=80&task_id=" + id;
}

template <typename Node, typename Change>
void RestartWithSecurity(Node& node, const Change& change) {
  node.ChangeFlags([&change](auto& flags) {
    auto config = std::make_shared<auth::Config>(
        flags.security ? *flags.security : Protected());
    change(*config);
    flags.security = config;
  });
  node.Kill();
  node.Restart();
}

class AgentTrustSwarm {
 public:
  AgentTrustSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        c_(world, /*agents=*/2),
        faults_(world, c_.cluster, plan) {}

  void Run() {
    c_.Insist(Reservation("early"));  // It predates the limits.
    Distrust();
    c_.Insist({"PUT", "/v2/apps/web?force=true",
               "{'cpus': 0.1, 'mem': 16, 'cmd': 'sleep 1000000'}"});
    OpenTerminals(TerminalTarget(c_));
    faults_.Add(c_.nodes());
    faults_.Recur("reserve", [this](io::Random& random) {
      for (uint64_t left = 1 + random.Below(2); left > 0; --left) {
        c_.SendToLeader(Reservation(absl::StrCat("r", random.Below(3))),
                        [](const auto&) {});
      }
    });
    faults_.Recur("read-agent", [this](io::Random&) {
      const sim::MasterNode* leader = c_.cluster.Leader();
      if (leader == nullptr) return;
      c_.client.set_authorization(PasswordOf("alice"));
      c_.client.Send(
          leader->address(), "GET", FlagsTarget(), "",
          [this](const http::Response& answer) {
            if (answer.status == 200)
              world_.Fail("a ticket gives more than its principal's ACLs");
          });
    });
    faults_.Run();
    c_.AwaitAnswers();
    c_.Insist({"GET", FlagsTarget()});
    CheckThatATerminalOpens();
    if (!world_.failure()) CheckThatACopyIsRefused();
  }

 private:
  void Distrust() {
    for (sim::MasterNode* master : c_.cluster.masters()) {
      RestartWithSecurity(*master, [](auth::Config& config) {
        config.acls = auth::Source{kMasterAcls};
      });
    }
    c_.cluster.AwaitLeader(60s);
    world_.RunFor(10s);
    for (sim::AgentNode* agent : c_.cluster.agents()) {
      RestartWithSecurity(*agent, [](auth::Config& config) {
        config.credentials.reset();
        config.credential = auth::Source{"agent pw"};
        config.acls = auth::Source{kAgentAcls};
      });
    }
    c_.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  }

  Query Reservation(const std::string& role) {
    return {"POST", "/api/v1",
            absl::StrCat("{'type': 'RESERVE_RESOURCES', 'reserve_resources': "
                         "{'agent_id': {'value': '",
                         c_.agent().id(),
                         "'}, 'resources': [{'name': 'mem', 'type': 'SCALAR', "
                         "'scalar': {'value': 0.1}, "
                         "'reservations': [{'type': 'DYNAMIC', 'principal': "
                         "'admin', 'role': '",
                         role, "'}]}]}}")};
  }

  void OpenTerminals(const std::string& target) {
    faults_.Recur("open-terminal", [this, target](io::Random& random) {
      const sim::MasterNode* leader = c_.cluster.Leader();
      if (leader == nullptr) return;
      const bool allowed = random.Below(2) == 0;
      c_.client.set_authorization(PasswordOf(allowed ? "admin" : "alice"));
      c_.client.Send(leader->address(), "POST", target, kGreeting,
                     [this, allowed](const http::Response& answer) {
                       if (!allowed && absl::StrContains(answer.body, "aGkK"))
                         world_.Fail("a terminal ignores the agent's ACLs");
                     });
    });
  }

  // The task may still be replaced after the faults.
  void CheckThatATerminalOpens() {
    std::string stream;
    for (int i = 0; i < 150 && !world_.failure(); ++i, world_.RunFor(2s)) {
      const Query query = {"POST", TerminalTarget(c_), kGreeting};
      stream = c_.AskLeader(PasswordOf("admin"), query).body;
      if (stream.ends_with(kGreeted)) return;
    }
    if (!world_.failure()) world_.FailStuck("a terminal gave " + stream);
  }

  std::string FlagsTarget() {
    return "/ui/agent/flags?agent=" + c_.agent().address().ToString();
  }

  void CheckThatACopyIsRefused() {
    const std::string path = absl::StrCat(kResourcesDirectory, "/reservations");
    const std::string copy =
        c_.agent().files().Find(path, true).value()->content;
    sim::AgentNode& other = *c_.cluster.agents().back();
    const Query listing = {"GET", "/slaves?slave_id=" + other.id()};
    CHECK(other.files().MakeDirectories(kResourcesDirectory, {}).ok());
    other.Start("editor", [path, copy](io::Environment& host) {
      return std::make_unique<FileEditor>(host, path, copy);
    });
    world_.RunFor(5s);
    c_.cluster.MissMasterFor(10min);
    other.Kill();
    other.Restart();
    world_.RunFor(20s);
    if (absl::StrContains(c_.AskLeader(PasswordOf("admin"), listing).body,
                          "early")) {
      world_.Fail("an agent holds reservations that it was not given");
    }
  }

  sim::World& world_;
  ProtectedCluster c_;
  sim::NodeFaults faults_;
};

const Registration agent_trust_swarm(
    {"Swarm.AgentTrust", nullptr, DrawTrustPlan,
     [](sim::World& world, const sim::Plan& plan) {
       AgentTrustSwarm(world, plan).Run();
     }});

SCENARIO(Tickets, ASessionLastsWhileItsTicketIsRenewed) {
  ProtectedCluster c(world);
  c.Insist({"PUT", "/secrets/web/db", "value"});
  c.Deploy("/web", "web/db");
  const json::Value tasks = c.Insist({"GET", "/tasks"}, "TASK_RUNNING");
  REQUIRE_NOW(tasks["tasks"].items().size() == 1);
  const Query renewal = {
      "GET", absl::StrCat("/tickets/exec?task_id=",
                          tasks["tasks"].items()[0]["id"].AsString())};
  const auto ticket = [&] {
    return absl::StrCat("Bearer ",
                        c.Insist(renewal, "qtt_")["ticket"].AsString());
  };
  exec::ExecClient::Options options{
      .agent = c.agent().address(),
      .arguments = {"/bin/sh", "-c", "sleep 1000000"},
      .authorization = ticket()};
  options.parent.set_value(
      std::string(c.Insist(renewal)["container"].AsString()));
  bool ended = false;
  exec::ExecClient session(
      c.client.process(), options,
      {.on_output = [](auto, auto) {},
       .on_writable = [] {},
       .on_done = [&ended](const auto&) { ended = true; }});
  for (int round = 0; round < 3; ++round) {
    c.cluster.AwaitLeader(60s).Kill();
    world.RunFor(auth::kTicketLifetime / 2);
    session.Prolong(ticket());
  }
  EXPECT_NOW(!ended);
  world.RunFor(auth::kTicketLifetime + 30s);
  EXPECT_SAFE(ended);
}

SCENARIO(Tickets, ATerminalServesOnlyItsUserUntilTheLoginEnds) {
  ProtectedCluster c(world);
  c.Insist({"PUT", "/secrets/web/db", "value"});
  c.Deploy("/web", "web/db");
  const std::string target = TerminalTarget(c);
  const json::Value token = c.Insist({"POST", "/tokens"});
  c.AwaitStatus(token, 200);
  const size_t containers = c.agent().containers().Running().size();
  http::ClientConnection browser(c.client.process().clock(),
                                 c.client.process().network(),
                                 c.cluster.AwaitLeader(60s).address(), {});
  std::string stream;
  bool ended = false;
  browser.SendForStream(
      {.method = "POST",
       .target = target,
       .headers = {{"Authorization", BearerOf(token)}},
       .body = R"(["/bin/sh", "-c", "cat"])"},
      {.on_head = [](const http::Response&) {},
       .on_data = [&](absl::string_view got) { absl::StrAppend(&stream, got); },
       .on_closed = [&](const absl::Status&) { ended = true; }});
  world.RunFor(2 * auth::kTicketLifetime);
  REQUIRE_NOW(!ended);
  const json::Value first =
      json::Parse(stream.substr(0, stream.find('\n'))).value_or(json::Value());
  const std::string input = absl::StrCat(
      "/ui/terminal/input?rows=24&columns=80&id=", first["id"].AsString());
  EXPECT_NOW(c.AskLeader(PasswordOf("alice"), {"POST", input, "no"}).status ==
             410);
  EXPECT_NOW(c.AskLeader(BearerOf(token), {"POST", input, "hi\n"}).status ==
             200);
  world.RunFor(10s);
  EXPECT_NOW(absl::StrContains(stream, R"({"output":"aGkK"})"));
  c.Insist(RevocationOf(token));
  world.RunFor(2min);
  EXPECT_SAFE(ended);
  EXPECT_NOW(c.agent().containers().Running().size() == containers);
}

}  // namespace
}  // namespace quorate::scenarios
