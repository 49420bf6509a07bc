#include "core/agent/oci/container_plan.h"

#include <sys/resource.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <csignal>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/agent/containerizer/executor_share.h"
#include "core/agent/containerizer/limits.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/oci/device_edits.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/confinement.h"
#include "core/protocol/launch_spec/values.h"
#include "core/protocol/volumes/name.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::LinuxInfo;

constexpr char kDefaultPath[] =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
// Docker's: AUDIT_WRITE, CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, MKNOD,
// NET_BIND_SERVICE, NET_RAW, SETFCAP, SETGID, SETPCAP, SETUID and SYS_CHROOT.
constexpr uint64_t kDefaultCapabilities = 0xa80425fb;
constexpr uint64_t kMknod = uint64_t{1} << 27;
constexpr uint64_t kAll = ~uint64_t{0};
// What containers inherit from the service unit of Docker.
constexpr uint64_t kDockerOpenFiles = 1 << 20;

bool IsConfined(const CommandInfo& command) {
  return std::ranges::any_of(
      command.environment().variables(), [](const auto& each) {
        return each.name() == launch_spec::kConfinedVariable;
      });
}

absl::Status PlanCapabilities(const io::Isolation& isolation,
                              const io::RuntimeHost& host,
                              ContainerPlan* plan) {
  const launch_spec::DockerParameters& parameters = plan->parameters;
  io::Capabilities& capabilities = plan->oci.capabilities;
  const uint64_t standard = kDefaultCapabilities & host.capabilities;
  capabilities =
      isolation.capabilities.value_or(io::Capabilities{standard, standard});
  plan->oci.ambient_capabilities = isolation.capabilities.has_value();
  const uint64_t added = parameters.added_capabilities;
  uint64_t dropped = parameters.dropped_capabilities;
  if (added != kAll && IsConfined(plan->config.command)) dropped |= kMknod;
  // Capabilities that the operator or LinuxInfo have fixed are an upper bound.
  const uint64_t allowed =
      isolation.capabilities ? capabilities.bounding : host.capabilities;
  if (parameters.privileged && isolation.capabilities.has_value()) {
    return absl::PermissionDeniedError(
        "A container cannot be privileged while its LinuxInfo or the agent's "
        "flags restrict its capabilities");
  }
  if (added != kAll && (added & ~allowed) != 0) {
    return absl::PermissionDeniedError(absl::StrCat(
        "This agent cannot grant ",
        launch_spec::CapabilityName(std::countr_zero(added & ~allowed))));
  }
  for (uint64_t* set : {&capabilities.effective, &capabilities.bounding}) {
    *set = added == kAll ? allowed & ~dropped : (*set & ~dropped) | added;
    if (parameters.privileged) *set = allowed;
  }
  return absl::OkStatus();
}

// Otherwise the host stands for the container's parent.
bool IsInPod(const Launch& launch) {
  return launch.parent != nullptr &&
         launch.parent->config.sandbox != launch.config.sandbox;
}

void PlanNamespaces(const Launch& launch, ContainerPlan* plan) {
  OciContainer& oci = plan->oci;
  const LinuxInfo& linux_info = launch.config.container.linux_info();
  oci.namespaces = {
      {"cgroup", ""}, {"ipc", ""}, {"mount", ""}, {"pid", ""}, {"uts", ""}};
  if (!launch.isolation.network_namespace.empty()) {
    oci.namespaces["network"] = launch.isolation.network_namespace;
  }
  const auto share = [&](const char* type, bool with_host, bool with_parent) {
    if (with_parent && IsInPod(launch)) {
      oci.namespaces[type] = absl::StrCat(
          "/proc/", launch.parent->status.executor_pid(), "/ns/", type);
    } else if (with_host || with_parent) {
      oci.namespaces.erase(type);
    }
    return with_host || with_parent;
  };
  const bool shared_pid =
      share("pid", plan->parameters.host_pid, linux_info.share_pid_namespace());
  if (share("ipc", plan->parameters.host_ipc,
            linux_info.ipc_mode() == LinuxInfo::SHARE_PARENT)) {
    oci.shared_shm = "/dev/shm";
  }
  // A Docker image may expect its entry point to be pid 1.
  plan->init =
      !shared_pid &&
      plan->parameters.init.value_or(
          !launch_spec::IsDockerType(launch.config.container) ||
          (launch.config.command.shell() && launch.config.command.has_value()));
  oci.hostname = launch.isolation.hostname;
  oci.shm_bytes = std::max(plan->parameters.shm_bytes,
                           uint64_t{linux_info.shm_size()} << 20);
}

void PlanMounts(const Launch& launch, const RuntimeOptions& options,
                const io::RuntimeHost& host, ContainerPlan* plan) {
  std::vector<io::Mount>& mounts = plan->oci.mounts;
  const io::SandboxPath sandbox = SandboxOf(launch);
  mounts.push_back({io::Guard(sandbox), options.sandbox_directory});
  plan->writable.push_back(sandbox);
  for (io::Mount mount : launch.isolation.mounts) {
    mount.target = io::Unguard(mount.target);
    absl::string_view rest = mount.target;
    if (absl::ConsumePrefix(&rest, launch.config.sandbox + "/")) {
      mount.target = absl::StrCat(options.sandbox_directory, "/", rest);
    }
    const auto source = io::ParseGuarded(mount.source);
    // The root of a sandbox or volume may be closed, even for reading.
    // A part of a named volume keeps its owner.
    if (source && !volumes::IsDataDirectory(source->root) &&
        (!mount.read_only || source->relative.empty())) {
      const bool owns = !mount.read_only && source->root != sandbox.root;
      (owns ? plan->owned : plan->writable).push_back(*source);
    }
    mounts.push_back(std::move(mount));
  }
  // The root of a guarded path is trusted.
  for (io::Mount& mount : mounts) {
    const auto source = io::ParseGuarded(mount.source);
    if (source && source->relative.empty()) mount.source = source->root;
  }
  if (plan->init) mounts.push_back({host.init_program, kInitPath, true});
  plan->oci.tmpfs = plan->parameters.tmpfs;
  plan->oci.read_only_root = plan->parameters.read_only;
}

void PlanDevices(const DeviceEdits& edits, ContainerPlan* plan) {
  for (const auto& [path, node] : edits.nodes) {
    plan->parameters.devices.push_back({node.host_path, path, node.access});
  }
  for (const io::Mount& mount : edits.mounts) plan->oci.mounts.push_back(mount);
  for (const std::string& group : edits.groups)
    plan->parameters.groups.push_back(group);
  plan->oci.hooks = edits.hooks;
}

void PlanEnvironment(const Launch& launch, const RuntimeOptions& options,
                     ContainerPlan* plan) {
  std::map<std::string, std::string>& environment = plan->oci.environment;
  environment = launch.spec.environment;
  environment.erase("PATH");  // The agent's default must not hide the image's.
  for (const auto& own : {OwnVariables(launch), plan->parameters.environment}) {
    for (const auto& [name, value] : own) environment[name] = value;
  }
  environment["MESOS_SANDBOX"] = options.sandbox_directory;
  environment["MESOS_CONTAINER_NAME"] = plan->parameters.name.empty()
                                            ? "mesos-" + launch.config.id
                                            : plan->parameters.name;
  if (environment.contains("MESOS_DIRECTORY")) {
    environment["MESOS_DIRECTORY"] = options.sandbox_directory;
  }
  if (launch.isolation.terminal) environment.emplace("TERM", "xterm");
}

absl::Status PlanEnvFiles(const Launch& launch, const RuntimeOptions& options,
                          ContainerPlan* plan) {
  for (const std::string& given : plan->parameters.env_files) {
    const absl::StatusOr<std::string> normalized =
        launch_spec::NormalizePath(given);
    if (!normalized.ok()) {
      return launch_spec::Annotate("Cannot read an env-file",
                                   normalized.status());
    }
    absl::string_view path = *normalized;
    absl::ConsumePrefix(&path, options.sandbox_directory + "/");
    plan->env_files.push_back(absl::StartsWith(path, "/")
                                  ? io::SandboxPath{std::string(path), ""}
                                  : SandboxOf(launch).Child(std::string(path)));
  }
  return absl::OkStatus();
}

void PlanRlimits(const Launch& launch, const io::RuntimeHost& host,
                 ContainerPlan* plan) {
  std::map<int, io::Rlimit> rlimits;
  if (launch_spec::IsDockerType(launch.config.container) &&
      host.max_open_files > 0) {
    const uint64_t files = std::min(host.max_open_files, kDockerOpenFiles);
    rlimits[RLIMIT_NOFILE] = {RLIMIT_NOFILE, files, files};
  }
  for (const auto& limits :
       {launch.isolation.rlimits, plan->parameters.rlimits}) {
    for (const io::Rlimit& limit : limits) rlimits[limit.resource] = limit;
  }
  for (const auto& [resource, limit] : rlimits) {
    plan->oci.rlimits.push_back(limit);
  }
}

// In a network of its own, every user may listen on any port and may ping.
void PlanSysctls(ContainerPlan* plan) {
  std::map<std::string, std::string>& sysctls = plan->oci.sysctls;
  sysctls = plan->parameters.sysctls;
  if (!plan->oci.namespaces.contains("network")) return;
  sysctls.emplace("net.ipv4.ip_unprivileged_port_start", "0");
  sysctls.emplace("net.ipv4.ping_group_range", "0 2147483647");
}

// Docker allows as much swap as memory, so that a leak cannot fill the host's
// swap. A runtime fails if the kernel lacks that limit.
void PlanDefaultSwap(const Launch& launch, const io::RuntimeHost& host,
                     OciContainer& oci) {
  if (!host.counts_swap || !oci.memory_bytes.has_value() ||
      !launch_spec::IsDockerType(launch.config.container))
    return;
  const auto executor = static_cast<uint64_t>(
      launch.config.executor_cpus > 0 ? kExecutorMemory * (1 << 20) : 0);
  oci.memory_swap_bytes = 2 * *oci.memory_bytes - executor;
}

// `memory-swap` counts the task's memory, whereas the container's limit also
// has room for the executor. The container gets the swap that was meant.
absl::Status PlanSwap(const Launch& launch, ContainerPlan* plan) {
  const std::optional<int64_t>& total = plan->parameters.memory_swap_bytes;
  if (!total.has_value() || *total < 0) return absl::OkStatus();
  if (!plan->oci.memory_bytes.has_value()) {
    return absl::FailedPreconditionError(
        "Docker parameter 'memory-swap' needs a command task with a finite mem "
        "limit, on an agent that has memory cgroups; remove it");
  }
  const double megabytes =
      HardLimit(launch.config, "mem").value_or(0) -
      (launch.config.executor_cpus > 0 ? kExecutorMemory : 0);
  const double swap = *total - megabytes * (1 << 20);
  if (swap < 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "Docker parameter 'memory-swap' limits memory and swap together; make "
        "it at least the task's mem of ",
        megabytes, " MB"));
  }
  plan->oci.memory_swap_bytes =
      *plan->oci.memory_bytes + static_cast<int64_t>(swap);
  return absl::OkStatus();
}

// The limits are enforced further up. They are repeated on the container's own
// cgroup, where programs such as the JVM look for them, unless they can change.
absl::Status PlanCgroup(const Launch& launch, const io::RuntimeHost& host,
                        ContainerPlan* plan) {
  OciContainer& oci = plan->oci;
  oci.cgroup = "runc-" + launch.config.id;
  // To Docker, 0 means no limit, whereas runc 1.4 then allows one process.
  if (const std::optional<int64_t>& pids = plan->parameters.pids_limit)
    oci.pids_limit = *pids > 0 ? *pids : -1;
  const bool is_task = launch.config.kind == ContainerConfig::Kind::kTask;
  if (launch.parent != nullptr || is_task) {
    const io::ContainerLimits& limits =
        (is_task || IsInPod(launch) ? launch : *launch.parent).isolation.limits;
    oci.memory_bytes = limits.memory_bytes;
    // Without the executor's share, which would make 1 cpu look like 2.
    const auto own = [&launch](double cpus) {
      return std::round((cpus - launch.config.executor_cpus) * 1000) / 1000;
    };
    const double cpus = own(Requested(launch.config, "cpus"));
    if (limits.cpu_weight.has_value() && cpus > 0) oci.cpu_weight = cpus;
    if (limits.cpu_quota.has_value()) {
      const auto hard = HardLimit(launch.config, "cpus");
      oci.cpu_quota =
          hard ? std::min(*limits.cpu_quota, own(*hard)) : *limits.cpu_quota;
    }
    // A service sees Docker's default weight, from which no runtime concludes
    // that it has a single CPU.
    if (launch.config.service && oci.cpu_weight) {
      oci.cpu_weight = oci.cpu_quota ? std::optional(1.0) : std::nullopt;
    }
  }
  if (!plan->parameters.memory_swap_bytes) PlanDefaultSwap(launch, host, oci);
  return PlanSwap(launch, plan);
}

bool IsRoot(const std::string& user) { return user.empty() || user == "root"; }

absl::Status PlanUser(const RuntimeOptions& options, ContainerPlan* plan) {
  plan->enforce_task_user = options.docker_enforce_task_user;
  const std::string& approved = plan->config.requested_user();
  const std::string& wanted = plan->parameters.user;
  if (!plan->enforce_task_user || IsRoot(approved) || wanted.empty() ||
      wanted == approved) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat(
      "Docker parameter 'user' is '", wanted, "', but the task's user is '",
      approved,
      "' and this agent runs with --docker_enforce_task_user; remove the "
      "parameter"));
}

// A service may opt out of the agent's setting if it could as well run as root.
bool ForbidsNewPrivileges(const Launch& launch, const ContainerPlan& plan) {
  const bool decides = launch.config.service &&
                       plan.parameters.names_new_privileges &&
                       IsRoot(launch.config.requested_user());
  return plan.parameters.no_new_privileges ||
         (launch.isolation.no_new_privileges && !decides);
}

std::vector<std::string> ArgumentsOf(const ContainerPlan& plan,
                                     const StoredImage& image) {
  const CommandInfo& command = plan.config.command;
  if (command.shell() && command.has_value()) {
    return {"/bin/sh", "-c", command.value()};
  }
  std::vector<std::string> given(command.arguments().begin(),
                                 command.arguments().end());
  if (!command.value().empty()) {
    if (!launch_spec::IsDockerType(plan.config.container)) {
      // `arguments` starts with argv[0], which a runtime cannot set apart.
      given.resize(std::max<size_t>(given.size(), 1));
      given[0] = command.value();
      return given;
    }
    given.insert(given.begin(), command.value());
  }
  std::vector<std::string> arguments;
  if (const auto& entrypoint = plan.parameters.entrypoint) {
    if (!entrypoint->empty()) arguments.push_back(*entrypoint);
  } else {
    arguments.assign(image.entrypoint().begin(), image.entrypoint().end());
    if (given.empty()) given.assign(image.cmd().begin(), image.cmd().end());
  }
  arguments.insert(arguments.end(), given.begin(), given.end());
  return arguments;
}

absl::Status ChooseStopSignal(const StoredImage& image, ContainerPlan* plan) {
  if (!launch_spec::IsDockerType(plan->config.container))
    return absl::OkStatus();
  std::optional<int> signal = plan->parameters.stop_signal;
  if (!signal.has_value()) {
    signal = image.stop_signal().empty()
                 ? SIGTERM
                 : launch_spec::ParseSignal(image.stop_signal());
  }
  if (!signal.has_value()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "The STOPSIGNAL '", image.stop_signal(), "' of image '",
        image.reference(), "' is not a signal; set the parameter stop-signal"));
  }
  plan->stop_signal = *signal;
  return absl::OkStatus();
}

void PlanSeccomp(const Launch& launch, const RuntimeOptions& options,
                 ContainerPlan* plan) {
  const auto& seccomp = launch.config.container.linux_info().seccomp();
  if (plan->oci.privileged || plan->parameters.seccomp_unconfined ||
      seccomp.unconfined()) {
    return;
  }
  plan->seccomp_profile =
      absl::StrCat(options.seccomp_config_dir, "/",
                   seccomp.has_profile_name() ? seccomp.profile_name()
                                              : options.seccomp_profile_name);
  const RuntimeOptions defaults;
  plan->restrict_seccomp =
      !seccomp.has_profile_name() &&
      options.seccomp_config_dir == defaults.seccomp_config_dir &&
      options.seccomp_profile_name == defaults.seccomp_profile_name;
}

// Seccomp cannot see the address family in x86's socketcall, but AppArmor can.
// Without AppArmor, a confined team loses the call, which 32-bit programs need.
void PlanAppArmor(const io::RuntimeHost& host, ContainerPlan* plan) {
  OciContainer& oci = plan->oci;
  // The host's profiles accept signals only from unconfined processes, and a
  // runtime in a privileged container may set profiles of its own.
  if (host.apparmor_profile.empty() || oci.privileged ||
      !oci.namespaces.contains("pid")) {
    plan->deny_socketcall =
        plan->restrict_seccomp && IsConfined(plan->config.command);
    return;
  }
  oci.apparmor_profile = host.apparmor_profile;
  if (!plan->restrict_seccomp)
    oci.apparmor_profile += launch_spec::kOpenProfileSuffix;
}

}  // namespace

absl::StatusOr<ContainerPlan> PlanContainer(const Launch& launch,
                                            const RuntimeOptions& options,
                                            const io::RuntimeHost& host) {
  ASSIGN_OR_RETURN(auto parameters,
                   launch_spec::ParseDockerParameters(launch.config.container));
  ContainerPlan plan{.config = launch.config, .parameters = parameters};
  RETURN_IF_ERROR(PlanCapabilities(launch.isolation, host, &plan));
  if (IsInPod(launch) &&
      launch.config.container.linux_info().ipc_mode() ==
          LinuxInfo::SHARE_PARENT &&
      (launch.parent->isolation.ipc != io::Isolation::Namespace::kHost ||
       HasImage(launch.parent->config.container))) {
    return absl::UnimplementedError(
        "A task with an image cannot share the private /dev/shm of its "
        "executor; remove ipc_mode SHARE_PARENT");
  }
  PlanNamespaces(launch, &plan);
  PlanMounts(launch, options, host, &plan);
  if (launch.device_edits) PlanDevices(*launch.device_edits, &plan);
  PlanEnvironment(launch, options, &plan);
  PlanRlimits(launch, host, &plan);
  PlanSysctls(&plan);
  RETURN_IF_ERROR(PlanEnvFiles(launch, options, &plan));
  RETURN_IF_ERROR(PlanCgroup(launch, host, &plan));
  RETURN_IF_ERROR(PlanUser(options, &plan));

  OciContainer& oci = plan.oci;
  oci.terminal = launch.isolation.terminal;
  oci.privileged = parameters.privileged;
  oci.no_new_privileges = ForbidsNewPrivileges(launch, plan);
  for (const auto& [name, value] : parameters.labels) {
    // Runtimes take instructions from annotations in their own namespaces.
    oci.annotations["label." + name] = value;
  }

  PlanSeccomp(launch, options, &plan);
  PlanAppArmor(host, &plan);
  return plan;
}

void PinMounts(const std::string& directory, ContainerPlan* plan) {
  for (io::Mount& mount : plan->oci.mounts) {
    if (!io::ParseGuarded(mount.source).has_value()) continue;
    const std::string pin = absl::StrCat(directory, "/", plan->pins.size());
    plan->pins.push_back({std::exchange(mount.source, pin), pin});
  }
}

absl::Status ApplyImage(const StoredImage& image, const RuntimeOptions& options,
                        ContainerPlan* plan) {
  OciContainer& oci = plan->oci;
  oci.arguments = ArgumentsOf(*plan, image);
  if (oci.arguments.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("The task has no command, and image '", image.reference(),
                     "' has neither an ENTRYPOINT nor a CMD"));
  }
  std::map<std::string, std::string> defaults = {{"PATH", kDefaultPath}};
  for (const std::string& variable : image.env())
    AddVariable(variable, &defaults);
  for (const std::string& name : plan->parameters.unset_variables)
    defaults.erase(name);
  oci.environment.merge(defaults);

  oci.directory = plan->parameters.workdir.empty() ? image.working_dir()
                                                   : plan->parameters.workdir;
  if (oci.directory.empty() &&
      !launch_spec::IsDockerType(plan->config.container)) {
    oci.directory = options.sandbox_directory;
  }
  if (!absl::StartsWith(oci.directory, "/")) oci.directory.insert(0, "/");
  return ChooseStopSignal(image, plan);
}

UserChoice ChooseUser(const ContainerPlan& plan, const StoredImage& image) {
  const ContainerConfig& config = plan.config;
  const std::string& user = config.requested_user();
  const bool docker = launch_spec::IsDockerType(config.container);
  // The image must not override a framework's user, except as in Docker.
  if (!IsRoot(user) && (!docker || plan.enforce_task_user)) {
    return {user, /*on_host=*/true};
  }
  if (!plan.parameters.user.empty()) return {plan.parameters.user};
  if (!docker && !user.empty() && !config.command.user().empty()) return {user};
  return {image.user()};
}

std::map<std::string, std::string> OwnVariables(const Launch& launch) {
  std::map<std::string, std::string> variables;
  for (const auto& variable : launch.config.command.environment().variables()) {
    const auto it = launch.spec.environment.find(variable.name());
    if (it != launch.spec.environment.end()) variables.insert(*it);
  }
  return variables;
}

}  // namespace quorate::agent
