#include "scenarios/marathon/engine/tasks.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "core/base/json/value.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"
#include "sim/world/containers.h"
#include "sim/world/script.h"

namespace quorate::scenarios::engine {
namespace {

int NumberIn(const std::string& text) {
  int number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

// A container with an image has its mounts in the runtime's bundle.
std::vector<io::Mount> MountsOf(const Task& task, const sim::Remote& remote) {
  std::vector<io::Mount> mounts;
  if (task.spec.isolation) mounts = task.spec.isolation->mounts;
  for (const auto& [bundle, layers] : remote.mounts) {
    const auto file = task.agent->files().Find(bundle + "/config.json", true);
    if (!bundle.ends_with(task.spec.id) || !file.ok()) continue;
    const json::Value config =
        json::Parse((*file)->content).value_or(json::Value());
    for (const json::Value& mount : config["mounts"].items()) {
      mounts.push_back({std::string(mount["source"].AsString()),
                        std::string(mount["destination"].AsString())});
    }
  }
  return mounts;
}

// The host's path of what the task sees at `path`.
std::string HostPathOf(const Task& task, const std::string& path) {
  for (const io::Mount& mount : task.mounts) {
    if (io::Unguard(mount.target).ends_with("/" + path))
      return io::Unguard(mount.source);
  }
  const size_t slash = path.rfind('/');
  return slash == path.npos
             ? task.spec.directory + "/" + path
             : HostPathOf(task, path.substr(0, slash)) + path.substr(slash);
}

}  // namespace

std::string Task::Variable(const std::string& name) const {
  const auto found = spec.environment.find(name);
  return found == spec.environment.end() ? "" : found->second;
}

int Task::index() const { return NumberIn(Variable("QUORATE_INSTANCE_INDEX")); }

// A task id ends with the container's name and the incarnation.
std::string Task::instance_id() const {
  return id.substr(0, id.rfind('.', id.rfind('.') - 1));
}

void Task::SetHealthy(bool value) {
  healthy = value;
  sim::FileSystem& files = agent->files();
  if (!healthy) return sim::AppendToFile(files, spec.directory + "/sick", "");
  if (const auto sandbox = files.Find(spec.directory, true); sandbox.ok())
    files.Link(**sandbox, "sick", nullptr);
}

io::ContainerSockets& Task::sockets() const {
  return agent->containers().sockets[spec.id];
}

std::string Task::Read(const std::string& path) const {
  const auto file =
      agent->files().Find(HostPathOf(*this, path + "/rows"), true);
  return file.ok() ? (*file)->content : "";
}

absl::Status Task::Write(const std::string& rows,
                         const std::string& path) const {
  sim::FileSystem& files = agent->files();
  const std::string directory = HostPathOf(*this, path);
  sim::AppendToFile(files, directory + "/rows", "");
  const auto file = files.Find(directory + "/rows", true);
  RETURN_IF_ERROR(file.status());
  RETURN_IF_ERROR(files.Truncate(**file, 0));
  RETURN_IF_ERROR(files.Write(**file, 0, rows));
  RETURN_IF_ERROR(files.Sync(**file));
  return files.SyncDirectory(*files.Find(directory, true).value());
}

Tasks::Tasks(sim::World& world, const std::vector<sim::AgentNode*>& agents,
             const sim::Remote& remote)
    : world_(world), remote_(remote) {
  for (sim::AgentNode* agent : agents) {
    sim::HostContainers& host = agent->containers();
    const auto started = host.on_command;
    const auto ended = host.on_command_ended;
    unhook_.emplace_back([&host, started, ended] {
      host.on_command = started;
      host.on_command_ended = ended;
    });
    host.on_command = [=, this](const io::ContainerSpec& spec) {
      if (started) started(spec);
      OnCommand(*agent, spec);
    };
    host.on_command_ended = [=, this](const std::string& id,
                                      std::optional<int> status) {
      if (ended) ended(id, status);
      OnEnded(*agent, id);
    };
  }
}

Tasks::~Tasks() {
  for (const auto& unhook : unhook_) unhook();
}

TaskList Tasks::Started(const App& app) {
  TaskList found;
  for (Task& task : all_) {
    if (task.app == app.id) found.push_back(&task);
  }
  return found;
}

TaskList Tasks::Running(const App& app, int release) {
  TaskList found = Started(app);
  std::erase_if(found, [release](const Task* task) {
    return task->ended || (release != 0 && task->release != release);
  });
  return found;
}

int Tasks::Count(const App& app, int release) {
  return static_cast<int>(Running(app, release).size());
}

int Tasks::CountOn(const App& app, const sim::AgentNode& agent) {
  return static_cast<int>(
      std::ranges::count(Running(app), &agent, &Task::agent));
}

void Tasks::Crash(const Task& task) {
  if (world_.failure() || task.ended) return;
  const absl::Status status =
      HelperOn(*task.agent).containers().Signal(task.spec.id, SIGKILL);
  if (!status.ok())
    world_.Fail("a task cannot be killed: " + status.ToString());
}

void Tasks::OnCommand(sim::AgentNode& agent, const io::ContainerSpec& spec) {
  if (spec.arguments.empty() ||
      !absl::StartsWith(spec.arguments.back(), kTaskPrefix))
    return;
  Task& task = all_.emplace_back();
  task.spec = spec;
  task.id = task.Variable("MESOS_TASK_ID");
  task.app = task.Variable("MARATHON_APP_ID");
  task.release = NumberIn(task.Variable("RELEASE"));
  task.agent = &agent;
  task.mounts = MountsOf(task, remote_);
  task.started = world_.now();
  task.healthy = task.Variable("HEALTHY") == "true";
  task.ready = task.Variable("READY") == "true";
  Serve(task);
  ++changes_;
  if (on_change) on_change();
}

void Tasks::OnEnded(const sim::AgentNode& agent, const std::string& container) {
  const auto task = std::ranges::find_if(all_, [&](const Task& each) {
    return each.runs() && each.agent == &agent && each.spec.id == container;
  });
  if (task == all_.end()) return;
  task->ended = world_.now();
  task->acceptor.reset();
  task->server.reset();
  ++changes_;
  if (on_change) on_change();
}

void Tasks::Serve(Task& task) {
  const int port = NumberIn(task.Variable("PORT0"));
  if (port == 0) return;
  sim::Process& process = HelperOn(*task.agent);
  task.server = std::make_unique<http::Server>(
      process.clock(), http::ServerOptions{},
      [&task](const http::Request& request, http::Responder responder) {
        const bool ok = request.path == "/ready" ? task.ready : task.healthy;
        responder.Send(http::Response::Text(ok ? 200 : 503, ""));
      });
  auto acceptor = process.network().Listen(
      {task.agent->ip(), static_cast<uint16_t>(port)},
      [&task](std::unique_ptr<io::Connection> connection) {
        task.server->Adopt(std::move(connection), "");
      });
  if (!acceptor.ok()) return world_.Fail(acceptor.status().ToString());
  task.acceptor = *std::move(acceptor);
}

sim::Process& Tasks::HelperOn(sim::AgentNode& agent) {
  sim::Process*& helper = helpers_[agent.name()];
  if (helper == nullptr || !helper->alive()) {
    helper = &agent.Start(agent.name() + "-servers", [](io::Environment&) {
      return std::make_unique<sim::Program>();
    });
  }
  return *helper;
}

}  // namespace quorate::scenarios::engine
