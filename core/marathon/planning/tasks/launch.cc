#include "core/marathon/planning/tasks/launch.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/planning/tasks/checks.h"
#include "core/marathon/planning/tasks/containers.h"
#include "core/marathon/planning/tasks/environment.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/planning/tasks/service_settings.h"
#include "core/marathon/state/durations.h"
#include "core/network/addresses/names.h"
#include "core/network/addresses/public_address.h"
#include "core/network/addresses/restricted_ports.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/settings.h"
#include "core/protocol/wire/agent_list.h"
#include "core/security/auth/secret_name.h"

namespace quorate::marathon {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::TaskInfo;

// What the tasks of one instance have in common.
struct Launch {
  const Instance& instance;
  const RunSpec& spec;
  const LaunchSettings& settings;
  std::vector<BoundPort> ports;
};

void SetProgram(const std::string& shell, const std::vector<std::string>& argv,
                bool has_entrypoint, CommandInfo* command) {
  command->set_shell(!shell.empty());
  if (!shell.empty()) return command->set_value(shell);
  // Without a value, the arguments go to the image's entry point.
  if (!argv.empty() && !has_entrypoint) command->set_value(argv.front());
  for (const std::string& argument : argv) command->add_arguments(argument);
}

// Adds each NAME that `text` reads as $NAME or ${NAME} without a default.
void AddNeededVariables(absl::string_view text, std::set<std::string>& names) {
  for (size_t at = text.find('$'); at != text.npos; at = text.find('$')) {
    text.remove_prefix(at + 1);
    const bool has_braces = absl::ConsumePrefix(&text, "{");
    std::string name(text.begin(), std::ranges::find_if(text, [](char c) {
                       return !absl::ascii_isalnum(c) && c != '_';
                     }));
    text = absl::StripPrefix(text.substr(name.size()), ":");
    if (!has_braces || text.substr(0, 1).find_first_of("-=+") == text.npos)
      names.insert(std::move(name));
  }
}

// The variables that a service's own commands need.
std::set<std::string> VariablesNeededBy(const RunSpec& spec) {
  const App& app = *spec.app();
  std::set<std::string> names;
  AddNeededVariables(app.cmd, names);
  for (const std::string& word : app.args) AddNeededVariables(word, names);
  for (const HealthCheckSpec& check : app.health_checks) {
    AddNeededVariables(check.command, names);
    for (const std::string& word : check.argv) AddNeededVariables(word, names);
  }
  return names;
}

// Programs listen on HOST and PORT, so a Compose service gets the agent's
// address or port under those names only if its file reads them. The image's
// own values take precedence. A service without a recorded creation (see
// Workload::created_at) keeps all of Marathon's, on which it may rely.
Env VariablesOfLaunch(const Launch& launch, size_t task) {
  const auto with_prefix = [&](absl::string_view prefix) {
    return TaskEnvironment(launch.instance, task, launch.ports, prefix,
                           launch.settings.enforce_role);
  };
  Env plain = with_prefix(launch.settings.env_vars_prefix);
  if (!launch.settings.created_at ||
      !PoliciesOf(launch.spec).prefixes_variables)
    return plain;
  Env env = with_prefix("QUORATE_");
  std::set<std::string> names = VariablesNeededBy(launch.spec);
  for (const auto& [name, value] : plain) {
    const bool misleads =
        name == "HOST" ||
        (name == "PORT" && !launch.ports.empty() &&
         launch.ports.front().published() != launch.ports.front().container);
    if (!misleads) names.insert(name);
  }
  if (const std::optional<ResolvedImage> image = ResolvedImageOf(launch.spec)) {
    for (const std::string& name : image->variables) names.erase(name);
  }
  for (const std::string& name : names) {
    if (const auto found = plain.find(name); found != plain.end())
      env.insert(*found);
  }
  return env;
}

// The ways in which a route protects its app.
struct RouteProtection {
  std::set<std::string> allowed_networks;
  bool needs_password = false;
  bool needs_tls = false;
  bool has_plain_port = false;
};

RouteProtection ProtectionOf(const haproxy::PortRequest& port,
                             const RunSpec& spec) {
  const haproxy::Exposure& route = port.exposure;
  const haproxy::Settings usual;
  const bool has_plain_port =
      route.certificate.empty() && route.bind.port != 0 &&
      route.bind.port != usual.http_port && route.bind.port != usual.https_port;
  return {.allowed_networks = route.allowed_networks,
          .needs_password = spec.labels.contains(
              absl::StrCat("HAPROXY_", port.index, "_BASIC_AUTH")),
          .needs_tls = !route.certificate.empty() ||
                       (route.redirect_to_https &&
                        (!route.hosts.empty() || !has_plain_port)),
          .has_plain_port = has_plain_port};
}

// The host ports through which a client could go around a route's protection.
std::map<uint32_t, RouteProtection> ProtectedPortsOf(const Launch& launch,
                                                     size_t task) {
  std::map<uint32_t, RouteProtection> ports;
  if (!UsesBalancers(launch.spec)) return ports;
  const discovery::Service service = ServiceOf(launch.spec);
  for (const auto& port : haproxy::ReadLabels(launch.spec.id, service).ports) {
    if (port.index >= launch.ports.size()) continue;
    const BoundPort& bound = launch.ports[port.index];
    if (!bound.host || bound.declared.task != task) continue;
    const RouteProtection route = ProtectionOf(port, launch.spec);
    // Agents restrict only offered ports. The user has published any other.
    if (!route.allowed_networks.empty() ||
        ((route.needs_password || route.needs_tls) &&
         !UnofferedPortsOf(launch.spec).contains({*bound.host, "tcp"})))
      ports[*bound.host] = route;
  }
  return ports;
}

// The networks that a restricted port admits besides the agents' hosts. No
// value if a load balancer may be anywhere, so that the port is only guarded.
std::optional<std::set<std::string>> NetworksAdmittedTo(
    const RouteProtection& route, const Launch& launch) {
  const bool knows_balancers = launch.settings.servers_have_agents;
  if (route.needs_password && knows_balancers) return std::set<std::string>();
  if (!route.allowed_networks.empty()) return route.allowed_networks;
  if (knows_balancers && !route.has_plain_port) return std::set<std::string>();
  // A load balancer on a host without an agent must still reach the port. That
  // host is in a private network only if the agent is.
  if (!knows_balancers && overlay::IsPublicAddress(launch.instance.agent->ip))
    return std::nullopt;
  return std::set<std::string>{"10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12",
                               "192.168.0.0/16"};
}

void AddPortRules(const Launch& launch, size_t task, Env& env) {
  overlay::RestrictedPorts restricted, guarded;
  for (const auto& [port, route] : ProtectedPortsOf(launch, task)) {
    if (auto networks = NetworksAdmittedTo(route, launch))
      restricted[port] = *std::move(networks);
    guarded[port] =
        route.needs_password ? std::set<std::string>() : route.allowed_networks;
  }
  if (!restricted.empty())
    env[overlay::kRestrictedPortsVariable] = {
        overlay::FormatRestrictedPorts(restricted)};
  if (!guarded.empty())
    env[overlay::kGuardedPortsVariable] = {
        overlay::FormatRestrictedPorts(guarded)};
}

void SetEnvironment(const Launch& launch, size_t task, CommandInfo* command) {
  Env env = VariablesOfLaunch(launch, task);
  AddPortRules(launch, task, env);
  for (auto& [name, value] : env) {
    auto& variable = *command->mutable_environment()->add_variables();
    variable.set_name(name);
    if (value.is_secret) {
      variable.set_type(mesos::v1::Environment::Variable::SECRET);
      SetSecret(launch.spec, value.text, variable.mutable_secret());
    } else {
      variable.set_value(std::move(value.text));
    }
  }
}

void AddArtifacts(const std::vector<Artifact>& artifacts,
                  CommandInfo* command) {
  for (const Artifact& artifact : artifacts) {
    CommandInfo::URI& uri = *command->add_uris();
    uri.set_value(artifact.uri);
    uri.set_extract(artifact.extract);
    uri.set_executable(artifact.executable);
    uri.set_cache(artifact.cache);
    if (!artifact.dest_path.empty()) uri.set_output_file(artifact.dest_path);
  }
}

void SetDiscovery(const Launch& launch, size_t task,
                  mesos::v1::DiscoveryInfo* discovery) {
  discovery->set_visibility(mesos::v1::DiscoveryInfo::FRAMEWORK);
  discovery->set_name(ReversedId(launch.spec.id));
  for (const BoundPort& bound : launch.ports) {
    if (bound.declared.task != task) continue;
    Labels labels = bound.declared.labels;
    if (launch.spec.network_mode() != NetworkSpec::Mode::kHost) {
      labels["network-scope"] = bound.host ? "host" : "container";
    }
    for (const std::string& protocol : bound.declared.protocols) {
      mesos::v1::Port& port = *discovery->mutable_ports()->add_ports();
      port.set_number(bound.published());
      port.set_protocol(protocol);
      if (!bound.declared.name.empty()) port.set_name(bound.declared.name);
      if (!labels.empty()) SetLabels(labels, port.mutable_labels());
    }
  }
}

void SetLimits(const ResourceLimits& limits, TaskInfo* task) {
  if (limits.cpus) (*task->mutable_limits())["cpus"].set_value(*limits.cpus);
  if (limits.mem) (*task->mutable_limits())["mem"].set_value(*limits.mem);
}

void SetGracePeriod(std::optional<double> seconds, TaskInfo* task) {
  if (!seconds) return;
  task->mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
      FromSeconds(*seconds).count());
}

// Follows the definition's labels, so that one of the same name does not count.
void SetSecretScope(const RunSpec& spec, TaskInfo* task) {
  if (spec.secrets.empty()) return;
  SetLabels({{auth::kSecretScopeLabel, spec.id}}, task->mutable_labels());
}

void SetCommon(const Launch& launch, size_t index, Allocation& allocation,
               TaskInfo* task) {
  task->mutable_task_id()->set_value(launch.instance.tasks[index].id);
  task->mutable_agent_id()->set_value(launch.instance.agent->id);
  task->mutable_resources()->Swap(&allocation.tasks[index].resources);
  SetEnvironment(launch, index, task->mutable_command());
  SetDiscovery(launch, index, task->mutable_discovery());
}

std::string ShellQuoted(const std::string& word) {
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

// Moves the command and the container from the task to the app's own executor,
// which gets the app's JSON as the task's data.
void UseCustomExecutor(const Launch& launch, Allocation& allocation,
                       TaskInfo* task) {
  const App& app = *launch.spec.app();
  mesos::v1::ExecutorInfo& executor = *task->mutable_executor();
  executor.mutable_executor_id()->set_value("marathon-" +
                                            task->task_id().value());
  executor.mutable_framework_id()->set_value(launch.settings.framework_id);
  executor.mutable_resources()->Swap(&allocation.executor);
  executor.set_allocated_command(task->release_command());
  executor.set_allocated_container(task->release_container());
  const std::string path = ShellQuoted(app.executor);
  std::string line = absl::StrCat("chmod ug+rx ", path, "; exec ", path);
  if (!app.cmd.empty()) absl::StrAppend(&line, " ", app.cmd);
  for (const std::string& argument : app.args) {
    absl::StrAppend(&line, " ", ShellQuoted(argument));
  }
  executor.mutable_command()->clear_arguments();
  SetProgram(line, {}, false, executor.mutable_command());
  task->set_data(EncodeSpec(launch.spec));
}

void ExpandHostname(const Instance& instance, mesos::v1::ContainerInfo* info) {
  if (!info->has_docker()) return;
  for (auto& parameter : *info->mutable_docker()->mutable_parameters()) {
    if (parameter.key() == "hostname")
      ExpandTemplates(instance, /*task=*/0, *parameter.mutable_value());
  }
}

RunSpec WithOwnVolumes(const Instance& instance) {
  RunSpec spec = *instance.spec;
  for (VolumeSpec& volume : std::get<App>(spec.body).container->volumes) {
    if (IsPerReplica(volume))
      volume.external->name = FullName(spec, *volume.external, instance.index);
  }
  return spec;
}

// Images for Docker listen on their own names. The name of a service with a
// primary leads to that one, also from the other replicas.
void SetOwnNames(const Instance& instance, mesos::v1::ContainerInfo* info) {
  const RunSpec& spec = *instance.spec;
  if (info->network_infos().empty() || !IsOnClusterNetwork(spec)) return;
  std::vector<std::string> names;
  if (PoliciesOf(spec).resolves_own_name && !HasPrimaryCheck(spec))
    names.push_back(ReversedId(spec.id));
  if (instance.index > 0)
    names.push_back(ReversedId(absl::StrCat(spec.id, "-", instance.index)));
  if (names.empty()) return;
  SetLabels({{overlay::kOwnNamesLabel, absl::StrJoin(names, ",")}},
            info->mutable_network_infos(0)->mutable_labels());
}

// The trial of a job needs all that its runs need, but runs the agent's own
// program, which only prints its version.
void MakeTrial(TaskInfo& task) {
  task.mutable_command()->clear_arguments();
  task.mutable_command()->clear_value();
  SetProgram("", {"--version"}, /*has_entrypoint=*/true,
             task.mutable_command());
  auto& parameters =
      *task.mutable_container()->mutable_docker()->mutable_parameters();
  parameters.erase(std::remove_if(parameters.begin(), parameters.end(),
                                  [](const mesos::v1::Parameter& each) {
                                    return each.key() == "entrypoint" ||
                                           each.key() == "init";
                                  }),
                   parameters.end());
  for (const auto& [key, value] :
       {std::pair("entrypoint", "/dev/init"), std::pair("init", "true")}) {
    mesos::v1::Parameter& added = *parameters.Add();
    added.set_key(key);
    added.set_value(value);
  }
}

void BuildAppTask(const Launch& launch, Allocation& allocation,
                  TaskInfo* task) {
  const RunSpec& spec = launch.spec;
  const App& app = *spec.app();
  SetCommon(launch, 0, allocation, task);
  task->mutable_resources()->MergeFrom(allocation.volumes);
  task->set_name(ReversedId(spec.id));
  CommandInfo* command = task->mutable_command();
  SetProgram(app.cmd, app.args, app.container && app.container->image, command);
  if (!spec.user.empty()) command->set_user(spec.user);
  AddArtifacts(app.fetch, command);
  Labels labels = spec.labels;
  labels.erase(
      kHooksLabel);  // It has variables, which the master does not show.
  if (!labels.empty()) SetLabels(labels, task->mutable_labels());
  SetSecretScope(spec, task);
  if (RunsOnEveryAgent(spec))
    SetLabels({{wire::kDrainLastLabel, "true"}}, task->mutable_labels());
  SetLimits(app.limits, task);
  SetGracePeriod(app.kill_grace_period_seconds, task);
  if (app.container || app.tty.value_or(false)) {
    std::optional<RunSpec> own;
    if (HasReplicaVolumes(spec)) own = WithOwnVolumes(launch.instance);
    SetAppContainer(own ? *own : spec, launch.settings, launch.ports,
                    task->mutable_container());
    ExpandHostname(launch.instance, task->mutable_container());
    SetOwnNames(launch.instance, task->mutable_container());
  }
  SetHealthCheck(app.health_checks, launch.ports, task);
  if (app.check) SetCheck(*app.check, launch.ports, task);
  if (IsScheduled(spec)) MakeTrial(*task);
  if (!app.executor.empty() && app.executor != "//cmd") {
    UseCustomExecutor(launch, allocation, task);
  } else if (PoliciesOf(spec).restarts_in_place) {
    AddServiceSettings(launch.instance,
                       launch.settings.created_at.value_or(Version()), *task);
  }
}

void BuildPodTask(const Launch& launch, size_t index, Allocation& allocation,
                  TaskInfo* task) {
  const RunSpec& spec = launch.spec;
  const PodContainer& container = spec.pod()->containers[index];
  SetCommon(launch, index, allocation, task);
  task->set_name(container.name);
  CommandInfo* command = task->mutable_command();
  SetProgram(container.shell, container.argv,
             container.image && !container.override_entrypoint.value_or(false),
             command);
  const std::string& user = container.user.empty() ? spec.user : container.user;
  if (!user.empty()) command->set_user(user);
  AddArtifacts(container.artifacts, command);
  if (!container.labels.empty()) {
    SetLabels(container.labels, task->mutable_labels());
  }
  SetSecretScope(spec, task);
  SetLimits(container.limits, task);
  SetGracePeriod(container.kill_grace_period_seconds, task);
  SetPodContainer(spec, container, task->mutable_container(),
                  allocation.volumes);
  if (container.health_check) {
    SetHealthCheck({*container.health_check}, launch.ports, task);
  }
  if (container.check) SetCheck(*container.check, launch.ports, task);
}

void BuildPod(const Launch& launch, Allocation& allocation,
              mesos::v1::Offer::Operation::LaunchGroup* group) {
  mesos::v1::ExecutorInfo& executor = *group->mutable_executor();
  executor.set_type(mesos::v1::ExecutorInfo::DEFAULT);
  executor.mutable_executor_id()->set_value(PodExecutorId(launch.instance.id));
  executor.mutable_framework_id()->set_value(launch.settings.framework_id);
  executor.mutable_resources()->Swap(&allocation.executor);
  executor.mutable_resources()->MergeFrom(allocation.volumes);
  if (!launch.spec.labels.empty()) {
    SetLabels(launch.spec.labels, executor.mutable_labels());
  }
  SetPodExecutorContainer(launch.spec, launch.settings, launch.ports,
                          executor.mutable_container());
  for (size_t i = 0; i < launch.instance.tasks.size(); ++i) {
    BuildPodTask(launch, i, allocation,
                 group->mutable_task_group()->add_tasks());
  }
}

}  // namespace

Instance NewInstance(RunSpecPtr spec, AgentPtr agent,
                     const Allocation& allocation, std::string id,
                     io::WallTime now, int incarnation) {
  Instance instance{.id = std::move(id),
                    .spec = std::move(spec),
                    .agent = std::move(agent),
                    .staged_at = now};
  const Pod* pod = instance.spec->pod();
  for (size_t i = 0; i < allocation.tasks.size(); ++i) {
    instance.tasks.push_back(
        {.id = TaskId(instance.id, pod ? pod->containers[i].name : "",
                      incarnation),
         .updated_at = now,
         .host_ports = allocation.tasks[i].host_ports});
  }
  return instance;
}

void BuildLaunch(const Instance& instance, Allocation allocation,
                 const LaunchSettings& settings,
                 mesos::v1::Offer::Operation* operation) {
  const Launch launch{instance, *instance.spec, settings, BoundPorts(instance)};
  if (instance.spec->app()) {
    operation->set_type(mesos::v1::Offer::Operation::LAUNCH);
    BuildAppTask(launch, allocation,
                 operation->mutable_launch()->add_task_infos());
  } else {
    operation->set_type(mesos::v1::Offer::Operation::LAUNCH_GROUP);
    BuildPod(launch, allocation, operation->mutable_launch_group());
  }
}

}  // namespace quorate::marathon
