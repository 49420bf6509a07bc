#include "sim/checkers/marathon/running_tasks.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

// True unless the latest deployment that had to replace the instances of `app`
// was cut short. That one leaves instances of either version on purpose.
bool MustBeCurrent(const marathon::State& state, const std::string& app) {
  for (const auto& change : std::views::reverse(state.changes)) {
    const auto entry = change->specs.find(app);
    if (entry == change->specs.end() ||
        (entry->second.before && !entry->second.Restarts())) {
      continue;
    }
    const auto outcome = std::ranges::find(
        state.outcomes, change->version, &marathon::DeploymentOutcome::version);
    return outcome != state.outcomes.end() &&
           outcome->result == marathon::DeploymentOutcome::Result::kSucceeded;
  }
  return false;  // Marathon keeps only the latest changes.
}

}  // namespace

const std::string& RunningTasks::CommandOf(const marathon::RunSpec& spec) {
  return spec.app() ? spec.app()->cmd : spec.pod()->containers.front().shell;
}

// A task id ends with the container's name and the incarnation.
std::string RunningTasks::InstanceOf(const std::string& task_id) {
  return task_id.substr(0, task_id.rfind('.', task_id.rfind('.') - 1));
}

RunningTasks::~RunningTasks() {
  for (const std::function<void()>& unwatch : unwatch_) unwatch();
}

void RunningTasks::Watch(Host& host) {
  HostContainers& containers = host.containers();
  const auto started = containers.on_command;
  const auto ended = containers.on_command_ended;
  const std::string prefix = host.name() + "/";
  containers.on_command = [=, this, &host](const io::ContainerSpec& spec) {
    if (started) started(spec);
    OnCommand(host, spec);
  };
  containers.on_command_ended = [=, this](const std::string& id,
                                          std::optional<int> wait_status) {
    if (ended) ended(id, wait_status);
    if (running_.erase(prefix + id) > 0 && on_change) on_change();
  };
  unwatch_.emplace_back([=, &containers] {
    containers.on_command = started;
    containers.on_command_ended = ended;
  });
}

void RunningTasks::OnCommand(const Host& host, const io::ContainerSpec& spec) {
  const auto app = spec.environment.find("MARATHON_APP_ID");
  if (app == spec.environment.end() ||
      !absl::StartsWith(spec.arguments.back(), kCommandPrefix)) {
    return;
  }
  const std::string& id = spec.environment.at("MESOS_TASK_ID");
  if (!started_.insert(id).second) {
    world_.Fail(absl::StrCat("task ", id, " was started twice"));
  }
  const auto first_port = spec.environment.find("PORT0");
  const auto port = static_cast<uint16_t>(
      first_port == spec.environment.end() ? 0 : std::stoi(first_port->second));
  running_[host.name() + "/" + spec.id] = {.id = id,
                                           .app = app->second,
                                           .command = spec.arguments.back(),
                                           .host = host.name(),
                                           .address = {host.ip(), port},
                                           .sandbox = spec.directory};
  if (on_change) on_change();
}

std::vector<RunningTasks::Task> RunningTasks::Of(const std::string& app) const {
  std::vector<Task> tasks;
  for (const auto& [container, task] : running_) {
    if (task.app == app) tasks.push_back(task);
  }
  return tasks;
}

std::vector<RunningTasks::Task> RunningTasks::On(const Host& host) const {
  std::vector<Task> tasks;
  for (const auto& [container, task] : running_) {
    if (task.host == host.name()) tasks.push_back(task);
  }
  return tasks;
}

std::string RunningTasks::Unsettled(const marathon::State& state) const {
  for (const auto& [app, workload] : state.workloads) {
    if (workload.deployment_id.empty()) continue;
    return absl::StrCat("the deployment of ", app, " has not ended");
  }
  if (!state.deployments.empty()) return "a deployment has not ended";
  for (const auto& [container, task] : running_) {
    if (state.FindByTask(task.id) == nullptr) {
      return absl::StrCat("the orphan task ", task.id, " runs");
    }
    const marathon::RunSpecPtr spec = state.catalog.FindSpec(task.app);
    if (spec && task.command != CommandOf(*spec) &&
        MustBeCurrent(state, task.app)) {
      return absl::StrCat("task ", task.id, " still runs '", task.command,
                          "' after the upgrade to '", CommandOf(*spec), "'");
    }
  }
  for (const auto& [app, workload] : state.workloads) {
    const marathon::RunSpecPtr spec = state.catalog.FindSpec(app);
    const size_t wanted = spec ? spec->instances : 0;
    const size_t running = Of(app).size();
    const size_t listed = workload.instances.all().size();
    if (running == wanted && listed == wanted) continue;
    return absl::StrCat(app, " should have ", wanted, " instances, but ",
                        running, " run and ", listed, " are listed");
  }
  return "";
}

}  // namespace quorate::sim
