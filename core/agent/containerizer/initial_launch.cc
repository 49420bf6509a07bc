#include "core/agent/containerizer/initial_launch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/strip.h"
#include "core/agent/containerizer/limits.h"
#include "core/agent/containerizer/privileges.h"
#include "core/framework/v0/agent_id.h"
#include "core/protocol/launch_spec/confinement.h"
#include "core/security/auth/token.h"
#include "io/guarded_path.h"

namespace quorate::agent {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::LinuxInfo;
using Namespace = io::Isolation::Namespace;
using Variables = std::map<std::string, std::string>;

void AddVariables(const ContainerConfig& config, Variables* variables) {
  for (const auto& [name, value] : config.environment) {
    (*variables)[name] = value;
  }
  for (const auto& variable : config.command.environment().variables()) {
    if (variable.type() == mesos::v1::Environment::Variable::SECRET) continue;
    (*variables)[variable.name()] = variable.value();
  }
}

// The sandbox of a nested container lies in its executor's, where another task
// could replace it with a symbolic link.
std::string GuardedSandbox(const ContainerConfig& config, const Launch* top) {
  if (top == nullptr) return config.sandbox;
  while (top->parent != nullptr) top = top->parent;
  absl::string_view relative = config.sandbox;
  if (!absl::ConsumePrefix(&relative, top->config.sandbox + "/")) {
    return config.sandbox;
  }
  return io::Guard({top->config.sandbox, std::string(relative)});
}

io::ContainerSpec SpecOf(const ContainerConfig& config, const Launch* parent) {
  io::ContainerSpec spec;
  spec.id = config.id;
  if (parent != nullptr) spec.parent = parent->config.id;
  const CommandInfo& command = config.command;
  if (command.shell()) {
    spec.program = "/bin/sh";
    spec.arguments = {"sh", "-c", command.value()};
  } else {
    spec.program = command.value();
    spec.arguments = {command.arguments().begin(), command.arguments().end()};
    if (spec.arguments.empty()) spec.arguments = {command.value()};
  }
  // The task's variables, such as LD_PRELOAD, are not for a program of the
  // host.
  if (config.kind == ContainerConfig::Kind::kDebug && parent != nullptr &&
      !config.network_only) {
    // Under a runtime, the parent's spec describes the runtime, not the task.
    if (!parent->isolation.runtime) spec.environment = parent->spec.environment;
    AddVariables(parent->config, &spec.environment);
    spec.environment.erase(auth::kExecutorTokenVariable);
    v0::RemoveTokenFromPid(&spec.environment);
  }
  AddVariables(config, &spec.environment);
  spec.directory = GuardedSandbox(config, parent);
  spec.stdout_path = spec.directory + "/stdout";
  spec.stderr_path = spec.directory + "/stderr";
  if (config.network_only) {
    // The sandbox of an image is closed to programs of the host.
    spec.directory = "/";
    spec.stdout_path = spec.stderr_path = "/dev/null";
  }
  spec.user = config.user;
  return spec;
}

Namespace PidNamespace(const ContainerConfig& config,
                       const IsolationOptions& options) {
  const LinuxInfo& info = config.container.linux_info();
  // A task would share the namespace of its executor, and gets one like it.
  if (info.share_pid_namespace() &&
      config.kind == ContainerConfig::Kind::kTask) {
    return options.pid_namespace ? Namespace::kPrivate : Namespace::kHost;
  }
  if (info.share_pid_namespace()) {
    return IsChild(config) ? Namespace::kParent : Namespace::kHost;
  }
  return options.pid_namespace || info.has_share_pid_namespace()
             ? Namespace::kPrivate
             : Namespace::kHost;
}

Namespace IpcNamespace(const ContainerConfig& config, const Launch* parent,
                       const IsolationOptions& options) {
  const LinuxInfo::IpcMode mode = config.container.linux_info().ipc_mode();
  if (mode == LinuxInfo::PRIVATE) return Namespace::kPrivate;
  if (parent != nullptr) {
    return parent->isolation.ipc == Namespace::kHost ? Namespace::kHost
                                                     : Namespace::kParent;
  }
  const bool shares_host = mode == LinuxInfo::SHARE_PARENT &&
                           config.kind != ContainerConfig::Kind::kTask;
  return options.ipc_namespace && !shares_host ? Namespace::kPrivate
                                               : Namespace::kHost;
}

io::Isolation DebugIsolation(const ContainerConfig& config,
                             const Launch& parent) {
  io::Isolation isolation;
  isolation.no_new_privileges = parent.isolation.no_new_privileges;
  isolation.capabilities = parent.isolation.capabilities;
  if (config.network_only) {
    isolation.network_namespace = parent.isolation.network_namespace;
  } else {
    isolation.enter_parent = true;
    isolation.rlimits = parent.isolation.rlimits;
  }
  return isolation;
}

io::Isolation IsolationOf(const ContainerConfig& config, const Launch* parent,
                          const IsolationOptions& options) {
  if (config.kind == ContainerConfig::Kind::kDebug && parent != nullptr) {
    return DebugIsolation(config, *parent);
  }
  const LinuxInfo& info = config.container.linux_info();
  io::Isolation isolation;
  isolation.limits = LimitsOf(config, options);
  isolation.pid = PidNamespace(config, options);
  isolation.ipc = IpcNamespace(config, parent, options);
  isolation.keep_exit = config.kind == ContainerConfig::Kind::kTask;
  isolation.survives_oom_kill = config.service != nullptr;
  isolation.shm_bytes = uint64_t{info.shm_size()} << 20;
  isolation.hostname = config.container.hostname();
  isolation.no_new_privileges =
      options.no_new_privileges ||
      std::ranges::any_of(
          config.command.environment().variables(), [](const auto& each) {
            return each.name() == launch_spec::kNoNewPrivilegesVariable;
          });
  // Both were checked at launch. They fail only for a recovered container
  // after the operator has changed the flags; processes that later enter it
  // then get no capability.
  isolation.rlimits = RlimitsOf(config.container.rlimit_info())
                          .value_or(std::vector<io::Rlimit>());
  isolation.capabilities =
      CapabilitiesOf(info, options).value_or(io::Capabilities());
  if (parent == nullptr) return isolation;
  if (isolation.rlimits.empty()) isolation.rlimits = parent->isolation.rlimits;
  if (!NamesCapabilities(info)) {
    isolation.capabilities = parent->isolation.capabilities;
  }
  if (isolation.hostname.empty()) {
    isolation.hostname = parent->config.container.hostname();
  }
  return isolation;
}

}  // namespace

std::string ParentId(const std::string& id) {
  const size_t dot = id.rfind('.');
  return dot == std::string::npos ? "" : id.substr(0, dot);
}

mesos::v1::ContainerID ToContainerId(const std::string& id) {
  mesos::v1::ContainerID result;
  const std::string parent = ParentId(id);
  result.set_value(parent.empty() ? id : id.substr(parent.size() + 1));
  if (!parent.empty()) *result.mutable_parent() = ToContainerId(parent);
  return result;
}

Launch InitialLaunch(ContainerConfig config, const Launch* parent,
                     const IsolationOptions& options) {
  Launch launch;
  launch.parent = parent;
  launch.spec = SpecOf(config, parent);
  launch.isolation = IsolationOf(config, parent, options);
  *launch.status.mutable_container_id() = ToContainerId(config.id);
  launch.config = std::move(config);
  return launch;
}

}  // namespace quorate::agent
