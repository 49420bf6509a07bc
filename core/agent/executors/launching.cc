#include "core/agent/executors/launching.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/containerizer/executor_share.h"
#include "core/agent/launch_steps/launches.h"
#include "core/flags/values.h"
#include "core/framework/v0/agent_id.h"
#include "core/framework/v0/upid.h"
#include "core/protocol/api/task_validation.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/image_health.h"
#include "core/protocol/launch_spec/service.h"
#include "core/protocol/wire/followers.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/security/auth/token.h"
#include "core/security/auth/view_filter.h"

namespace quorate::agent {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::ExecutorInfo;
using mesos::v1::TaskInfo;

constexpr size_t kMaxShownCommand = 15;
constexpr char kPath[] =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr char kAnyIp[] = "0.0.0.0";
// For a built-in executor to report a task's end, after its grace period.
constexpr io::Duration kReportTime = std::chrono::seconds(2);
// Longer durations could overflow a point in time.
constexpr io::Duration kMaxGracePeriod = std::chrono::hours(24 * 3650);

std::string Shown(const CommandInfo& command) {
  std::string text = command.shell() ? command.value()
                                     : absl::StrJoin(command.arguments(), " ");
  if (text.size() > kMaxShownCommand) {
    text = text.substr(0, kMaxShownCommand - 3) + "...";
  }
  return command.shell() ? absl::StrCat("sh -c '", text, "'")
                         : absl::StrCat("[", text, "]");
}

void AddScalar(const char* name, double value, const std::string& role,
               ExecutorInfo* info) {
  mesos::v1::Resource& resource = *info->add_resources();
  resource.set_name(name);
  resource.set_type(mesos::v1::Value::SCALAR);
  resource.mutable_scalar()->set_value(value);
  if (!role.empty()) resource.mutable_allocation_info()->set_role(role);
}

CommandInfo BuiltInCommand(const AgentOptions& options) {
  CommandInfo command;
  command.set_shell(false);
  command.set_value(absl::StrCat(options.launcher_dir, "/mesos-executor"));
  command.add_arguments("mesos-executor");
  command.add_arguments(absl::StrCat("--launcher_dir=", options.launcher_dir));
  return command;
}

io::Duration Capped(const mesos::v1::DurationInfo& duration) {
  return std::min(io::Duration(duration.nanoseconds()), kMaxGracePeriod);
}

io::Duration GracePeriod(const AgentOptions& options,
                         const ExecutorInfo& info) {
  if (!info.has_shutdown_grace_period()) {
    return options.executor_shutdown_grace_period;
  }
  return Capped(info.shutdown_grace_period());
}

using Variables = std::map<std::string, std::string>;

Variables MakeEnvironment(const AgentOptions& options, const io::Endpoint& self,
                          const Executor& executor) {
  Variables env = options.executor_environment_variables.value_or(Variables());
  env.emplace("PATH", kPath);
  // A follower runs `mesos`, which is beside the agent's other programs if they
  // are not installed.
  if (auth::OwnerOfTask(executor.id()).ends_with(wire::kFollowerSuffix))
    env["PATH"] = absl::StrCat(options.launcher_dir, ":", env["PATH"]);
  env["LIBPROCESS_PORT"] = "0";
  if (options.bind.ip != kAnyIp) env["LIBPROCESS_IP"] = options.bind.ip;
  env["MESOS_AGENT_ENDPOINT"] = self.ToString();
  env["MESOS_CHECKPOINT"] = executor.checkpointed ? "1" : "0";
  env["MESOS_DIRECTORY"] = executor.sandbox;
  env["MESOS_EXECUTOR_ID"] = executor.id();
  env["MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD"] =
      flags::ValueToText(GracePeriod(options, executor.info));
  env["MESOS_FRAMEWORK_ID"] = executor.run->framework_id;
  env["MESOS_HTTP_COMMAND_EXECUTOR"] = executor.generated ? "1" : "0";
  env["MESOS_SANDBOX"] = executor.sandbox;
  env["MESOS_SLAVE_ID"] = executor.run->agent_id;
  const auth::ExecutorClaims claims = {
      executor.run->framework_id, executor.id(), executor.run->container_id};
  // The tasks of a built-in executor inherit the variable, but not its token.
  env["MESOS_SLAVE_PID"] = absl::StrCat(
      IsBuiltIn(executor)
          ? v0::kAgentId
          : v0::AgentIdFor(options.v0, options.security.get(), claims),
      "@", self.ToString());
  if (executor.checkpointed) {
    env["MESOS_RECOVERY_TIMEOUT"] =
        flags::ValueToText(options.recovery_timeout);
    env["MESOS_SUBSCRIPTION_BACKOFF_MAX"] =
        flags::ValueToText(options.executor_reregistration_timeout);
  }
  if (executor.in_agent) return env;
  if (auto token = auth::ExecutorToken(options.security.get(), claims)) {
    env[auth::kExecutorTokenVariable] = *std::move(token);
  }
  return env;
}

ContainerConfig ConfigOf(const AgentOptions& options, const ExecutorInfo& info,
                         bool generated) {
  ContainerConfig config;
  config.kind = generated || info.type() == ExecutorInfo::DEFAULT
                    ? ContainerConfig::Kind::kBuiltInExecutor
                    : ContainerConfig::Kind::kCustomExecutor;
  config.command = info.type() == ExecutorInfo::DEFAULT
                       ? BuiltInCommand(options)
                       : info.command();
  config.container = info.container();
  config.resources = {info.resources().begin(), info.resources().end()};
  AppendVolumes(info.resources(), &config.volumes);
  return config;
}

// What the agent must provide for the task. A custom executor interprets its
// tasks' other fields itself.
ContainerConfig ConfigOf(const TaskInfo& task, const ExecutorInfo& executor) {
  ContainerConfig config;
  config.kind = ContainerConfig::Kind::kBuiltInExecutor;
  const bool in_pod = executor.type() == ExecutorInfo::DEFAULT;
  if (in_pod || !task.has_executor()) {
    config.command = task.command();
    config.container = task.container();
    if (in_pod || api::NeedsOwnContainer(task)) {
      config.kind = ContainerConfig::Kind::kNested;
    }
  } else {
    // Stands for the executor's command, which is checked separately.
    config.command.set_value(executor.executor_id().value());
  }
  config.resources = {task.resources().begin(), task.resources().end()};
  AppendVolumes(task.resources(), &config.volumes);
  // tidy-allow(iteration-order): the destination is sorted
  for (const auto& [name, limit] : task.limits()) {
    config.limits[name] = limit.value();
  }
  return config;
}

// Makes the container of a command executor run the task in its place.
void RunTaskDirectly(const TaskInfo& task, ContainerConfig* config) {
  config->kind = ContainerConfig::Kind::kTask;
  config->uses_image_health = launch_spec::UsesImageHealth(task);
  config->command = task.command();
  config->container = task.container();
  config->volumes.clear();
  AppendVolumes(task.resources(), &config->volumes);
  // Only an executor's process calls the agent.
  config->environment.erase("QUORATE_AGENT_CERTIFICATE");
  config->service = launch_spec::ServiceSettingsOf(task);
  if (config->service) {
    config->environment.erase("LIBPROCESS_IP");
    config->environment.erase("LIBPROCESS_PORT");
  }
  if (task.resources_size() > 0) {
    config->environment["MESOS_ALLOCATION_ROLE"] =
        task.resources(0).allocation_info().role();
  }
  if (task.container().linux_info().share_cgroups()) {
    config->executor_cpus = kExecutorCpus;
    return;
  }
  config->resources = {task.resources().begin(), task.resources().end()};
  config->limits.clear();
  // tidy-allow(iteration-order): the destination is sorted
  for (const auto& [name, limit] : task.limits()) {
    config->limits[name] = limit.value();
  }
}

double Request(const Resources::Protos& resources, const std::string& name) {
  double sum = 0;
  for (const mesos::v1::Resource& resource : resources) {
    if (resource.name() == name) sum += resource.scalar().value();
  }
  return sum;
}

}  // namespace

ExecutorInfo CommandExecutorInfo(const AgentOptions& options,
                                 const mesos::v1::FrameworkID& framework_id,
                                 const TaskInfo& task) {
  ExecutorInfo info;
  const std::string& id = task.task_id().value();
  info.mutable_executor_id()->set_value(id);
  *info.mutable_framework_id() = framework_id;
  *info.mutable_command() = BuiltInCommand(options);
  std::string role;
  if (task.resources_size() > 0) {
    role = task.resources(0).allocation_info().role();
  }
  AddScalar("cpus", kExecutorCpus, role, &info);
  AddScalar("mem", kExecutorMemory, role, &info);
  info.set_name(absl::StrCat("Command Executor (Task: ", id,
                             ") (Command: ", Shown(task.command()), ")"));
  info.set_source(id);
  return info;
}

absl::Status CheckLaunchable(const AgentOptions& options,
                             const Containerizer& containerizer,
                             const mesos::v1::FrameworkInfo& framework,
                             const TaskInfo& task, const ExecutorInfo& executor,
                             bool is_new) {
  // It would run as the agent itself.
  if (is_new && options.switch_user &&
      UserOf(framework, executor, task).empty()) {
    return absl::InvalidArgumentError(
        "Neither task nor framework names a user");
  }
  const absl::Status checked = containerizer.Check(ConfigOf(task, executor));
  if (!checked.ok() || !is_new || !task.has_executor()) return checked;
  // The containerizer reports malformed parameters.
  const auto parameters =
      launch_spec::ParseDockerParameters(executor.container());
  if (parameters.ok() && parameters->stop_timeout_seconds.has_value()) {
    return absl::InvalidArgumentError(
        "Docker parameter 'stop-timeout' does not apply to an executor, which "
        "is stopped by a SHUTDOWN event; set "
        "ExecutorInfo.shutdown_grace_period instead");
  }
  return containerizer.Check(ConfigOf(options, executor, /*generated=*/false));
}

std::string UserOf(const mesos::v1::FrameworkInfo& framework,
                   const ExecutorInfo& executor, const TaskInfo& task) {
  // The user of a task in a group is that of its nested container only.
  const std::string& user = task.has_command() && !task.has_executor()
                                ? task.command().user()
                                : executor.command().user();
  return user.empty() ? framework.user() : user;
}

void AddDockerKillPolicy(const AgentOptions& options, TaskInfo* task) {
  if (!launch_spec::IsDockerType(task->container()) ||
      task->kill_policy().has_grace_period()) {
    return;
  }
  std::optional<io::Duration> grace = options.isolation.docker_stop_timeout;
  // CheckLaunchable reports malformed parameters.
  const auto parameters = launch_spec::ParseDockerParameters(task->container());
  if (parameters.ok() && parameters->stop_timeout_seconds.has_value()) {
    const int seconds = *parameters->stop_timeout_seconds;
    grace = seconds < 0 ? kMaxGracePeriod : std::chrono::seconds(seconds);
  }
  if (!grace.has_value()) return;
  task->mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
      grace->count());
}

bool IsBuiltIn(const Executor& executor) {
  return executor.generated || executor.info.type() == ExecutorInfo::DEFAULT;
}

io::Duration ShutdownDeadline(const AgentOptions& options,
                              const Executor& executor) {
  io::Duration deadline = GracePeriod(options, executor.info);
  if (!IsBuiltIn(executor)) return deadline;
  for (const auto& [id, task] : executor.tasks) {
    const mesos::v1::KillPolicy& policy = task.info.kill_policy();
    if (task.phase != Task::Phase::kLaunched || !policy.has_grace_period()) {
      continue;
    }
    deadline = std::max(deadline, Capped(policy.grace_period()) + kReportTime);
  }
  return deadline;
}

ContainerConfig MakeContainerConfig(const AgentOptions& options,
                                    const io::Endpoint& self,
                                    const Executor& executor) {
  ContainerConfig config = ConfigOf(options, executor.info, executor.generated);
  config.id = executor.run->container_id;
  config.sandbox = executor.sandbox;
  if (options.switch_user) config.user = executor.user;
  config.environment = MakeEnvironment(options, self, executor);
  config.resources = ContainerResources(executor);
  config.volumes = SandboxVolumes(executor);
  if (config.container.has_docker() || config.container.mesos().has_image()) {
    // Mounts cannot be added later, so the queued tasks get theirs now.
    config.volumes.clear();
    AppendVolumes(config.resources, &config.volumes);
  }
  config.limits = ContainerLimits(executor);
  config.tasks_are_nested = executor.info.type() == ExecutorInfo::DEFAULT;
  if (executor.in_agent && !executor.tasks.empty()) {
    RunTaskDirectly(executor.tasks.begin()->second.info, &config);
  } else if (executor.generated && !executor.tasks.empty()) {
    const TaskInfo& task = executor.tasks.begin()->second.info;
    config.tasks_are_nested = api::NeedsOwnContainer(task);
    *config.command.mutable_uris() = task.command().uris();
    // A task on a cluster network downloads through that, in its own container.
    for (const auto& network : task.container().network_infos()) {
      if (network.name().starts_with('/')) config.command.clear_uris();
    }
    config.task_has_image = HasImage(task.container());
    config.task_is_docker = launch_spec::IsDockerType(task.container());
  }
  return config;
}

std::vector<mesos::v1::Resource> ContainerResources(const Executor& executor) {
  const auto& own = executor.info.resources();
  size_t most = own.size();
  for (const auto& [id, task] : executor.tasks) {
    most += task.info.resources_size();
  }
  std::vector<mesos::v1::Resource> resources;
  resources.reserve(most);
  resources.assign(own.begin(), own.end());
  for (const auto& [id, task] : executor.tasks) {
    if (task.phase == Task::Phase::kTerminated) continue;
    resources.insert(resources.end(), task.info.resources().begin(),
                     task.info.resources().end());
  }
  return resources;
}

std::vector<mesos::v1::Resource> SandboxVolumes(const Executor& executor) {
  std::vector<mesos::v1::Resource> volumes;
  AppendVolumes(executor.info.resources(), &volumes);
  for (const auto& [id, task] : executor.tasks) {
    if (task.phase == Task::Phase::kTerminated || task.launch.group_size() > 0)
      continue;
    const bool included = executor.generated
                              ? !api::NeedsOwnContainer(task.info)
                              : task.phase == Task::Phase::kLaunched;
    if (included) AppendVolumes(task.info.resources(), &volumes);
  }
  return volumes;
}

std::map<std::string, double> ContainerLimits(const Executor& executor) {
  std::map<std::string, double> limits;
  for (const std::string name : {"cpus", "mem"}) {
    double sum = Request(executor.info.resources(), name);
    bool limited = false;
    for (const auto& [id, task] : executor.tasks) {
      if (task.phase == Task::Phase::kTerminated) continue;
      const auto limit = task.info.limits().find(name);
      const bool has_limit = limit != task.info.limits().end();
      sum += has_limit ? limit->second.value()
                       : Request(task.info.resources(), name);
      limited |= has_limit;
    }
    if (limited) limits[name] = sum;
  }
  return limits;
}

}  // namespace quorate::agent
