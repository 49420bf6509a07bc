#include "core/agent/containerizer/requirements.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/containerizer/limits.h"
#include "core/agent/containerizer/privileges.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::ContainerInfo;
using mesos::v1::LinuxInfo;

constexpr size_t kMaxHostnameBytes = 64;  // The kernel's limit.
constexpr double kResolution = 0.001;     // Of scalar resources.

bool HasSecrets(const CommandInfo& command) {
  const auto& variables = command.environment().variables();
  return std::any_of(variables.begin(), variables.end(), [](const auto& each) {
    return each.type() == mesos::v1::Environment::Variable::SECRET;
  });
}

// An empty NetworkInfo means the host's network.
bool HasNetworks(const ContainerInfo& container) {
  const auto& networks = container.network_infos();
  return std::any_of(networks.begin(), networks.end(), [](const auto& each) {
    const auto& addresses = each.ip_addresses();
    return !each.name().empty() || each.port_mappings_size() > 0 ||
           each.groups_size() > 0 ||
           std::any_of(addresses.begin(), addresses.end(),
                       [](const auto& ip) { return ip.has_ip_address(); });
  });
}

bool IsDocker(const ContainerInfo& container) {
  return container.has_type() && container.type() == ContainerInfo::DOCKER;
}

absl::Status NeedsIsolator(absl::string_view what, absl::string_view isolator) {
  return absl::FailedPreconditionError(
      absl::StrCat("the task sets ", what, ", but this agent's --isolation ",
                   "does not include ", isolator));
}

absl::Status CheckCommand(const ContainerConfig& config) {
  if (!config.command.value().empty()) return absl::OkStatus();
  if (config.command.shell()) {
    return absl::InvalidArgumentError(
        "the shell command has no value; set command.value, or set "
        "command.shell to false to run an image's entry point");
  }
  if (IsDocker(config.container) || config.container.mesos().has_image()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "the command has no value, and there is no image with an entry point");
}

absl::Status CheckLimits(const ContainerConfig& config,
                         const IsolationOptions& options) {
  for (const auto& [name, limit] : config.limits) {
    if (name != "cpus" && name != "mem") {
      return absl::InvalidArgumentError(
          absl::StrCat("only cpus and mem can have a limit, not '", name, "'"));
    }
    const double request = Requested(config, name);
    if (std::isnan(limit) || limit <= 0 || limit < request - kResolution) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the ", name, " limit ", limit,
          " must be positive and at least the request of ", request));
    }
    if (std::isinf(limit)) continue;
    if (name == "cpus" && !EnforcesCpu(config, options)) {
      return NeedsIsolator("a cpus limit", "cgroups/cpu");
    }
    if (name == "mem" && !EnforcesMemory(config, options)) {
      return NeedsIsolator("a mem limit", "cgroups/mem");
    }
  }
  for (const mesos::v1::Resource& resource : config.resources) {
    if (resource.disk().has_volume() && !IsPersistentVolume(resource)) {
      return absl::InvalidArgumentError(
          "a disk resource with a volume needs disk.persistence; create it "
          "with the CREATE operation");
    }
  }
  return absl::OkStatus();
}

// Whether the request can put the container into the agent's pid namespace.
bool MayShareAgentPids(const ContainerConfig& config,
                       const IsolationOptions& options) {
  const ContainerInfo& container = config.container;
  for (const auto& parameter : container.docker().parameters()) {
    if (parameter.key() == "pid" && parameter.value() == "host") return true;
  }
  if (!container.linux_info().share_pid_namespace()) return false;
  // A nested container joins its executor's namespace, which is private with
  // namespaces/pid. A command task with an image joins the agent's instead.
  return (config.kind != ContainerConfig::Kind::kNested &&
          config.kind != ContainerConfig::Kind::kTask) ||
         !options.pid_namespace || IsDocker(container) ||
         container.mesos().has_image();
}

absl::Status CheckNamespaces(const ContainerConfig& config,
                             const IsolationOptions& options,
                             const io::IsolationSupport& support) {
  const LinuxInfo& info = config.container.linux_info();
  if (!options.may_share_agent_pid_namespace &&
      MayShareAgentPids(config, options)) {
    return absl::FailedPreconditionError(
        "share_pid_namespace and pid=host are refused, because this agent runs "
        "with --disallow_sharing_agent_pid_namespace");
  }
  if (info.has_shm_size() && info.ipc_mode() != LinuxInfo::PRIVATE) {
    return absl::InvalidArgumentError("shm_size requires ipc_mode PRIVATE");
  }
  if (config.container.hostname().size() > kMaxHostnameBytes) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the hostname is longer than ", kMaxHostnameBytes, " bytes"));
  }
  const std::pair<bool, const char*> requests[] = {
      {info.has_share_pid_namespace() && !info.share_pid_namespace(),
       "a private pid namespace"},
      {info.ipc_mode() == LinuxInfo::PRIVATE, "a private IPC namespace"},
      {!config.container.hostname().empty(), "a hostname"},
  };
  for (const auto& [requested, what] : requests) {
    if (!requested || support.namespaces) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "this agent cannot give a task ", what, ": ", support.explanation));
  }
  return absl::OkStatus();
}

absl::Status CheckPrivileges(const ContainerInfo& container,
                             const IsolationOptions& options) {
  if (container.rlimit_info().rlimits_size() > 0 && !options.rlimits) {
    return NeedsIsolator("rlimits", "posix/rlimits");
  }
  const LinuxInfo& info = container.linux_info();
  if (NamesCapabilities(info) && !options.capabilities) {
    return NeedsIsolator("capabilities", "linux/capabilities");
  }
  const absl::Status rlimits = RlimitsOf(container.rlimit_info()).status();
  return rlimits.ok() ? CapabilitiesOf(info, options).status() : rlimits;
}

}  // namespace

absl::Status CheckFeatures(const ContainerConfig& config,
                           const std::set<Feature>& provided) {
  const ContainerInfo& container = config.container;
  const std::tuple<Feature, bool, const char*> features[] = {
      {Feature::kUris, config.command.uris_size() > 0, "fetch URIs"},
      {Feature::kDockerType, IsDocker(container),
       "run containers of type DOCKER; see its --containerizers"},
      {Feature::kImage, container.mesos().has_image(), "run images"},
      {Feature::kVolumes, container.volumes_size() > 0, "mount volumes"},
      {Feature::kNetworks, HasNetworks(container),
       "attach containers to networks"},
      {Feature::kSeccompProfile,
       container.linux_info().seccomp().has_profile_name(),
       "apply a named seccomp profile"},
      {Feature::kSecrets, HasSecrets(config.command), "deliver secrets"},
      {Feature::kTerminal, container.has_tty_info(), "provide a terminal"},
      {Feature::kPersistentVolumes,
       std::any_of(config.resources.begin(), config.resources.end(),
                   IsPersistentVolume),
       "mount persistent volumes"},
  };
  for (const auto& [feature, used, action] : features) {
    if (!used || provided.count(feature) > 0) continue;
    return absl::UnimplementedError(absl::StrCat("this agent cannot ", action));
  }
  return absl::OkStatus();
}

absl::Status CheckIsolation(const ContainerConfig& config,
                            const IsolationOptions& options,
                            const io::IsolationSupport& support) {
  if (IsChild(config) && !support.nesting) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this agent cannot run nested containers: ", support.explanation));
  }
  absl::Status status = CheckCommand(config);
  if (status.ok()) status = CheckLimits(config, options);
  if (status.ok()) status = CheckNamespaces(config, options, support);
  if (status.ok()) status = CheckPrivileges(config.container, options);
  return status;
}

absl::Status CheckSupported(const IsolationOptions& options,
                            const io::IsolationSupport& support) {
  const std::pair<bool, const char*> missing[] = {
      {options.cpu && !support.cpu, "cgroups/cpu"},
      {options.memory && !support.memory, "cgroups/mem"},
      {options.pids && !support.pids, "cgroups/pids"},
      {options.pid_namespace && !support.namespaces, "namespaces/pid"},
      {options.ipc_namespace && !support.namespaces, "namespaces/ipc"},
      {options.capabilities && !support.namespaces, "linux/capabilities"},
  };
  for (const auto& [is_missing, isolator] : missing) {
    if (!is_missing) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("cannot enforce ", isolator, ": ", support.explanation,
                     ". Fix that, or remove ", isolator, " from --isolation"));
  }
  return absl::OkStatus();
}

}  // namespace quorate::agent
