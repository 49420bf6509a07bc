#include "scenarios/marathon/marathon_cluster.h"

#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/security/auth/config.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {

using absl::StrCat;

MarathonCluster::MarathonCluster(sim::World& world, int agents,
                                 const marathon::MarathonOptions& options)
    : cluster(world, {.agents = agents, .frameworks = 0}),
      marathon(world, cluster,
               {.name = "Marathon", .store = sim::AnyStore(world)},
               marathon::NewFactory(options)),
      client(world, cluster.network()),
      world_(world) {
  for (int i = 0; i < agents; ++i) {
    sim::AgentNode& agent = *cluster.agents()[i];
    agent.ChangeFlags([i](agent::AgentOptions& flags) {
      flags.attributes = StrCat("rack:r", i % 2);
    });
    agent.Kill();
    agent.Restart();
    Observe(agent);
  }
  cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  if (!world.RunUntil([&] { return !state().framework_id.empty(); },
                      sim::FrameworkHostGroup::kLeaderBound)) {
    world.FailStuck("Marathon has not subscribed");
  }
}

MarathonCluster::~MarathonCluster() {
  for (const auto& unhook : unhook_) unhook();
}

void MarathonCluster::Observe(sim::AgentNode& agent) {
  sim::HostContainers& containers = agent.containers();
  const auto started = containers.on_command;
  const auto ended = containers.on_command_ended;
  unhook_.emplace_back([&containers, started, ended] {
    containers.on_command = started;
    containers.on_command_ended = ended;
  });
  containers.on_command = [=, this, &agent](const io::ContainerSpec& spec) {
    if (started) started(spec);
    OnCommand(agent, spec);
  };
  containers.on_command_ended = [=, this, &agent](const std::string& id,
                                                  std::optional<int> status) {
    if (ended) ended(id, status);
    if (running_.erase(StrCat(agent.name(), "/", id)) > 0 && on_change) {
      on_change();
    }
  };
  servers_[agent.name()] = &agent.Start(
      StrCat(agent.name(), "-servers"),
      [](io::Environment&) { return std::make_unique<sim::Program>(); });
}

void MarathonCluster::OnCommand(sim::AgentNode& agent,
                                const io::ContainerSpec& spec) {
  // The commands of health checks inherit the task's variables.
  const auto& env = spec.environment;
  const auto task = env.find("MESOS_TASK_ID");
  if (task == env.end() || !env.contains("MARATHON_APP_ID")) return;
  for (const RunningCommand* other : Running(env.at("MARATHON_APP_ID"))) {
    if (other->env.at("MESOS_TASK_ID") == task->second) return;
  }
  RunningCommand& command = running_[StrCat(agent.name(), "/", spec.id)];
  command = {.agent = &agent, .env = env};
  starts_[env.at("MARATHON_APP_ID")].push_back(world_.now());
  if (env.contains("STATUS")) {
    sim::Process& process = *servers_.at(agent.name());
    command.server = std::make_unique<http::Server>(
        process.clock(), http::ServerOptions{},
        [this, &command](const http::Request& request,
                         http::Responder responder) {
          if (on_request) on_request();
          const char* name = request.path == "/ready" ? "READY" : "STATUS";
          responder.Send(
              http::Response::Text(std::stoi(command.env.at(name)), name));
        });
    auto acceptor = process.network().Listen(
        {agent.ip(), static_cast<uint16_t>(std::stoi(env.at("PORT0")))},
        [&command](std::unique_ptr<io::Connection> connection) {
          command.server->Adopt(std::move(connection), "");
        });
    if (!acceptor.ok()) return world_.Fail(acceptor.status().ToString());
    command.acceptor = *std::move(acceptor);
  }
  if (on_change) on_change();
}

http::Response MarathonCluster::Call(const std::string& method,
                                     const std::string& target,
                                     absl::string_view body) {
  return client.Call(marathon.AwaitLeader().address(), method, target,
                     absl::StrReplaceAll(body, {{"'", "\""}}));
}

json::Value MarathonCluster::Get(const std::string& target) {
  absl::StatusOr<json::Value> parsed = json::Parse(Call("GET", target).body);
  if (!parsed.ok()) return {};
  return *std::move(parsed);
}

std::string MarathonCluster::Put(const std::string& id,
                                 absl::string_view fields,
                                 absl::string_view query) {
  std::string body = StrCat("{", fields);
  for (const absl::string_view field :
       {"'cmd': 'sleep 1000000'", "'cpus': 0.1", "'mem': 16"}) {
    if (absl::StrContains(fields, field.substr(0, field.find(':')))) continue;
    absl::StrAppend(&body, ", ", field);
  }
  const http::Response response =
      Call("PUT", StrCat("/v2/apps", id, query), body + "}");
  std::string deployment =
      response.headers.Get("Marathon-Deployment-Id").value_or("");
  if (deployment.empty() && !world_.failure()) {
    world_.FailStuck(
        StrCat("PUT ", id, " gave ", response.status, " ", response.body));
  }
  return deployment;
}

const marathon::State& MarathonCluster::state() {
  sim::FrameworkHostNode* node = marathon.Leader();
  return node ? marathon::EngineOf(*node->leader()).state() : no_state_;
}

const marathon::Workload& MarathonCluster::workload(const std::string& id) {
  const marathon::Workload* found = state().FindWorkload(id);
  return found ? *found : no_workload_;
}

std::string MarathonCluster::WaitReason(const std::string& id) {
  sim::FrameworkHostNode* node = marathon.Leader();
  return node ? marathon::EngineOf(*node->leader()).WaitReason(workload(id))
              : "";
}

bool MarathonCluster::Ended(const std::string& deployment,
                            marathon::DeploymentOutcome::Result result) {
  const marathon::DeploymentOutcome* outcome = state().FindOutcome(deployment);
  return outcome != nullptr && outcome->result == result;
}

bool MarathonCluster::Succeeded(const std::string& deployment) {
  return Ended(deployment, marathon::DeploymentOutcome::Result::kSucceeded);
}

std::vector<RunningCommand*> MarathonCluster::Running(
    const std::string& id, const std::string& version) {
  std::vector<RunningCommand*> commands;
  for (auto& [key, command] : running_) {
    if (command.env.at("MARATHON_APP_ID") == id &&
        (version.empty() || command.env["V"] == version)) {
      commands.push_back(&command);
    }
  }
  return commands;
}

int MarathonCluster::Count(const std::string& id, const std::string& version) {
  return static_cast<int>(Running(id, version).size());
}

const std::vector<io::Instant>& MarathonCluster::Starts(const std::string& id) {
  return starts_[id];
}

void RefuseRole(MarathonCluster& c, const std::string& role) {
  const auto config = std::make_shared<auth::Config>();
  config->acls = auth::Source{
      absl::StrCat(R"({"register_frameworks":[{"principals":{"type":"NONE"},)",
                   R"("roles":{"values":[")", role, R"("]}}]})")};
  for (sim::MasterNode* master : c.cluster.masters()) {
    master->ChangeFlags(
        [&](master::MasterOptions& flags) { flags.security = config; });
    master->Kill();
  }
  c.cluster.EndDisturbances();
  c.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
}

}  // namespace quorate::scenarios
