#include "scenarios/import/original_cluster.h"

#include <glog/logging.h>

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "core/chronos/chronos.h"
#include "core/cli/drain/service_mover.h"
#include "core/cli/migration/reading/exporter.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/steps.h"
#include "sim/simulate/program/study.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

std::string DomainOfHost(size_t host) {
  return absl::Substitute(
      R"({"fault_domain":{"region":{"name":"r"},"zone":{"name":"z$0"}}})",
      host % 3);
}

migration::Service OnlyAt(const io::Endpoint& server) {
  return {{{.host = server.ip, .port = server.port}}};
}

}  // namespace

OriginalCluster::OriginalCluster(sim::World& world,
                                 const std::vector<std::string>& cpus,
                                 const marathon::MarathonOptions& options)
    : world(world),
      cluster_(world, {.agents = static_cast<int>(cpus.size()),
                       .zookeepers = 1,
                       .builtin_election = true,
                       .standby = true,
                       .frameworks = 0}),
      marathon_(world, cluster_, {.name = "Marathon", .instances = 1},
                marathon::NewFactory(options)),
      chronos_(world, cluster_, {.name = "Chronos", .instances = 1},
               chronos::NewFactory({})),
      client_(world, cluster_.network()) {
  for (sim::AgentNode* agent : cluster_.agents()) agent->Kill();
  for (size_t i = 0; i < cluster_.masters().size(); ++i) {
    sim::MasterNode& node = *cluster_.masters()[i];
    node.ChangeFlags([i](master::MasterOptions& flags) {
      flags.region = "r";
      flags.zone = absl::StrCat("z", i);
      flags.flags = {{"hostname", absl::StrCat("n", i)},
                     {"domain", DomainOfHost(i)}};
    });
    node.Kill();
    node.Restart();
  }
  cluster_.AwaitLeader(sim::Cluster::kLeaderBound);
  const auto random = world.NewRandom("order of joining");
  std::vector<size_t> rest(cpus.size());
  std::iota(rest.begin(), rest.end(), 0);
  for (; !rest.empty(); rest.pop_back()) {
    std::swap(rest[random->Below(rest.size())], rest.back());
    StartAgent(rest.back(), cpus[rest.back()]);
    world.RunFor(2s);
  }
  cluster_.AwaitRegistered(sim::Cluster::kAgentsBound);
}

OriginalCluster::~OriginalCluster() {
  for (const auto& unhook : unhook_) unhook();
}

void OriginalCluster::StartAgent(size_t host, const std::string& cpus) {
  sim::AgentNode& node = *cluster_.agents()[host];
  node.ChangeFlags([&](agent::AgentOptions& flags) {
    flags.hostname = absl::StrCat("n", host);
    flags.domain = DomainOfHost(host);
    flags.resources = cpus + ";mem:8192;disk:8192;ports:[31000-32000]";
    sim::AddProvisioningSteps(node, remote_, {}, &flags);
  });
  node.Restart();
  sim::Process& servers = node.Start(
      node.name() + "-servers",
      [](io::Environment&) { return std::make_unique<sim::Program>(); });
  sim::HostContainers& containers = node.containers();
  const auto started = containers.on_command;
  const auto ended = containers.on_command_ended;
  unhook_.emplace_back([&containers, started, ended] {
    containers.on_command = started;
    containers.on_command_ended = ended;
  });
  containers.on_command = [=, this, &servers](const io::ContainerSpec& spec) {
    if (started) started(spec);
    if (servers.alive()) OnCommand(host, servers, spec);
  };
  containers.on_command_ended = [=, this](const std::string& id,
                                          std::optional<int> status) {
    if (ended) ended(id, status);
    const auto command = std::ranges::find_if(commands_, [&](const auto& each) {
      return each.second.container == id && each.second.host == host;
    });
    if (command == commands_.end()) return;
    SetServing(command->second, false);
    commands_.erase(command);
  };
}

void OriginalCluster::OnCommand(size_t host, io::Environment& process,
                                const io::ContainerSpec& spec) {
  auto env = spec.environment;
  // The commands of health checks inherit the task's variables.
  if (spec.arguments.empty() ||
      !absl::StrContains(spec.arguments.back(), "sleep"))
    return;
  Command& command = commands_[env["MESOS_TASK_ID"] + env["mesos_task_id"]];
  command = {.owner = env["MARATHON_APP_ID"] + env["CHRONOS_JOB_NAME"],
             .container = spec.id,
             .host = host};
  if (!env.contains("WARM_UP")) return;
  command.warm_up =
      process.clock().RunAfter(std::stoi(env["WARM_UP"]) * 1s,
                               [this, &command] { SetServing(command, true); });
  if (!env.contains("PORT0")) return;
  command.server = std::make_unique<http::Server>(
      process.clock(), http::ServerOptions{},
      [&command](const http::Request& request, http::Responder responder) {
        const bool passes = command.serves || request.path == "/alive";
        responder.Send(http::Response::Text(passes ? 200 : 503, ""));
      });
  auto acceptor = process.network().Listen(
      {cluster_.agents()[host]->ip(),
       static_cast<uint16_t>(std::stoi(env["PORT0"]))},
      [&command](std::unique_ptr<io::Connection> connection) {
        command.server->Adopt(std::move(connection), "");
      });
  if (!acceptor.ok()) return world.Fail(acceptor.status().ToString());
  command.acceptor = *std::move(acceptor);
}

void OriginalCluster::SetServing(Command& command, bool serves) {
  if (std::exchange(command.serves, serves) == serves) return;
  Served& app = served_[command.owner];
  app.now += serves ? 1 : -1;
  app.fewest = std::min(app.fewest, app.now);
  app.last_change = world.now() - exported_at_;
}

std::vector<size_t> OriginalCluster::HostsOf(const std::string& name) const {
  std::vector<size_t> hosts;
  for (const auto& [id, command] : commands_) {
    if (command.owner == name) hosts.push_back(command.host);
  }
  return hosts;
}

std::string OriginalCluster::Call(sim::FrameworkHostGroup& group,
                                  const std::string& method,
                                  const std::string& target,
                                  const std::string& body) {
  const http::Response response =
      client_.Call(group.AwaitLeader().address(), method, target,
                   absl::StrReplaceAll(body, {{"'", "\""}}));
  if (response.status / 100 != 2 && !world.failure())
    world.FailStuck(absl::StrCat(method, " ", target, ": ", response.body));
  return response.body;
}

std::string OriginalCluster::CallMarathon(const std::string& method,
                                          const std::string& target,
                                          const std::string& body) {
  return Call(marathon_, method, target, body);
}

void OriginalCluster::PutApp(const std::string& id, const std::string& fields,
                             int warm_up) {
  CallMarathon(
      "PUT", "/v2/apps" + id,
      absl::Substitute("{'cmd': 'sleep 1000000', 'env': {'WARM_UP': '$0'}, "
                       "'portDefinitions': [{'port': 0, 'name': 'web'}], $1}",
                       warm_up, fields));
}

void OriginalCluster::AddPod(const std::string& id, int instances,
                             int warm_up) {
  CallMarathon("POST", "/v2/pods",
               absl::Substitute(R"({
    'id': '$0', 'scaling': {'kind': 'fixed', 'instances': $1},
    'environment': {'WARM_UP': '$2'}, 'networks': [{'mode': 'host'}],
    'containers': [{'name': 'main', 'resources': {'cpus': 0.4, 'mem': 32},
      'exec': {'command': {'shell': 'sleep $2; touch up; sleep 1000000'}},
      'healthCheck': {'exec': {'command': {'shell': 'test -e up'}},
        'delaySeconds': 1, 'intervalSeconds': 5, 'timeoutSeconds': 2}}]})",
                                id, instances, warm_up));
}

void OriginalCluster::AddJob(const std::string& name,
                             const std::string& fields) {
  Call(chronos_, "POST",
       absl::StrContains(fields, "parents") ? "/v1/scheduler/dependency"
                                            : "/v1/scheduler/iso8601",
       absl::Substitute("{'name': '$0', $1}", name, fields));
  world.RunFor(1s);
}

void OriginalCluster::Settle() {
  world.RunFor(70s);
  const auto running = json::Parse(CallMarathon("GET", "/v2/deployments"));
  REQUIRE_NOW(running.ok());
  for (const json::Value& each : running->items()) {
    CallMarathon("DELETE", absl::StrCat("/v2/deployments/",
                                        each["id"].AsString(), "?force=true"));
  }
  world.RunFor(10s);
}

void OriginalCluster::Export() {
  std::optional<absl::StatusOr<migration::Export>> read;
  migration::Exporter exporter(
      {.transport = client::TransportOver(client_.process().clock(),
                                          client_.process().network(), 30s),
       .cluster = {OnlyAt(cluster_.AwaitLeader(60s).address()),
                   OnlyAt(marathon_.AwaitLeader().address()),
                   OnlyAt(chronos_.AwaitLeader().address())}},
      [&](auto result) { read = std::move(result); });
  REQUIRE_SOON(read && read->ok(), 5min);
  snapshot_ = whatif::ReadSnapshot(
      migration::ParseExport(migration::EncodeExport(**read).value()).value());
  exported_at_ = world.now();
  for (auto& [id, app] : served_) app = {app.now, app.now, app.now};
}

whatif::Report OriginalCluster::Predict(std::vector<std::string> arguments) {
  arguments.insert(arguments.end(), {"FILE", "--parallel=1"});
  const whatif::CommandLine line = whatif::ParseCommandLine(arguments).value();
  // The name of a file to deploy stands for its text, with ';' for ','.
  whatif::EventReader reader(
      [](const std::string& name) {
        return absl::StrReplaceAll(name.substr(0, name.rfind('.')),
                                   {{";", ","}});
      },
      {});
  for (const auto& [name, value] : line.events) {
    const absl::Status added = reader.Add(name, value);
    CHECK(added.ok()) << added;
  }
  if (!world.failure() && !snapshot_.agents.empty()) {
    const auto report = whatif::RunStudy(line, snapshot_, reader.events());
    if (report.ok()) return *report;
    world.FailStuck("mesos simulate: " + report.status().ToString());
  }
  whatif::Report none;
  none.add_outcomes();
  return none;
}

void OriginalCluster::Lose(size_t host) {
  cluster_.agents()[host]->LosePower();
  if (host < cluster_.masters().size()) cluster_.masters()[host]->LosePower();
}

void OriginalCluster::Drain(size_t host) {
  sim::Process& process = client_.process();
  const std::string& id = cluster_.agents()[host]->id();
  cli::LeaderClient leader(process, {.masters = cluster_.master_location()});
  client::FrameworkClient apps(process.clock(), process.network(),
                               {marathon_.AwaitLeader().address()}, 1min);
  const auto print = [](const std::string&) {};
  std::optional<absl::StatusOr<cli::ServiceMover::Outcome>> moved;
  cli::ServiceMover mover(process.clock(), leader, &apps,
                          {.agent = id, .limit = 8min},
                          {print, [&](const auto& end) { moved = end; }});
  REQUIRE_SOON(moved && moved->ok(), 10min);
  if ((*moved)->state != cli::ServiceMover::Outcome::State::kDone) return;
  bool drained = false;
  cli::DrainClient killer(
      process.clock(), leader, {.agent = id},
      {print, [&](const auto& end) { drained = end.ok(); }});
  REQUIRE_SOON(drained, 5min);
}

}  // namespace quorate::scenarios
