#include "prod/cmd/agent/isolation_flags.h"

#include <glog/logging.h>

#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/containerizer/privileges.h"
#include "core/agent/containerizer/requirements.h"
#include "core/agent/isolators/isolators.h"
#include "core/base/json/value.h"
#include "io/status_macros.h"

namespace quorate::options {
namespace {

using agent::IsolationOptions;

constexpr uint64_t kMinPids = 16;       // The executor has threads too.
constexpr uint64_t kMaxPids = 4194304;  // The kernel's PID_MAX_LIMIT.

absl::Status CheckLauncher(const std::string& launcher) {
  if (launcher == "linux" || launcher == "posix") return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", launcher, "' is neither linux nor posix"));
}

absl::Status CheckRoot(const std::string& root) {
  const bool is_path = absl::StartsWith(root, "/");
  if (!root.empty() && is_path == absl::StrContains(root, '/') &&
      !absl::StrContains(root, "..") && !absl::StrContains(root, '\n')) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "'", root, "' is neither a name nor an absolute path of a cgroup"));
}

absl::Status CheckPids(const uint64_t& limit) {
  if (limit >= kMinPids && limit <= kMaxPids) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(limit, " is not between ", kMinPids, " and ", kMaxPids));
}

absl::Status CheckIsolationInterval(const flags::Duration& interval) {
  if (interval >= std::chrono::milliseconds(100)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(flags::ValueToText(interval), " is less than 100ms"));
}

// The API's JSON parser is not used, because it drops unknown names.
absl::StatusOr<uint64_t> ParseCapabilities(const std::string& text) {
  const auto value = json::Parse(text);
  if (!value.ok() || !(*value)["capabilities"].is_array()) {
    return absl::InvalidArgumentError(
        R"(expected JSON such as {"capabilities":["NET_RAW"]})");
  }
  mesos::v1::CapabilityInfo info;
  for (const json::Value& item : (*value)["capabilities"].items()) {
    const std::string name(item.AsString());
    mesos::v1::CapabilityInfo::Capability capability{};
    if (!mesos::v1::CapabilityInfo::Capability_Parse(name, &capability)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", name, "' is not a capability; names look like NET_RAW"));
    }
    info.add_capabilities(capability);
  }
  return agent::CapabilityMask(info);
}

absl::Status CheckCapabilities(const std::string& text) {
  return ParseCapabilities(text).status();
}

void AddCgroupFlags(IsolationFlags* values, flags::FlagSet* flags) {
  flags
      ->Add(&values->launcher, "launcher",
            "linux: track containers with cgroups, and fail to start without "
            "them. posix: use process trees only. By default the agent uses "
            "cgroups if it may create them.")
      .Check(CheckLauncher);
  flags
      ->Add(&values->cgroups_root, "cgroups_root",
            "Where the cgroups of containers are created: a name for a "
            "directory below the agent's own cgroup, or the absolute path of "
            "an existing cgroup, such as "
            "/system.slice/mesos-containers.service.")
      .Check(CheckRoot);
  flags->Add(&values->cgroups_enable_cfs, "cgroups_enable_cfs",
             "Whether a task's cpus are also a hard limit, instead of only its "
             "share of a busy machine. Requires cgroups/cpu, except for tasks "
             "of type DOCKER.");
  flags
      ->Add(&values->cgroups_pids_limit, "cgroups_pids_limit",
            "With cgroups/pids, how many processes and threads an executor "
            "and its tasks may have.")
      .Check(CheckPids);
  flags->Add(
      &values->reserve_for_host, "reserve_for_host",
      "Keeps a quarter of the host's threads and up to 1 GiB of its memory "
      "from all containers together. If memory runs out, containers without a "
      "limit are killed first. The packaged unit sets it.");
}

void LogIsolation(const IsolationOptions& options,
                  const io::IsolationSupport& support, bool has_cgroups) {
  const std::vector<std::string> enabled = agent::IsolatorsIn(options);
  LOG(INFO) << "containers are tracked by "
            << (has_cgroups ? "cgroups" : "process trees") << "; isolators: "
            << (enabled.empty() ? "none" : absl::StrJoin(enabled, ", "));
  std::vector<absl::string_view> missing;
  if (!support.cpu) missing.emplace_back("cpu limits");
  if (!support.memory) missing.emplace_back("memory limits");
  if (!support.pids) missing.emplace_back("process limits");
  if (!support.namespaces) missing.emplace_back("namespaces, capabilities");
  if (!support.nesting) missing.emplace_back("nested containers");
  if (!missing.empty()) {
    LOG(WARNING) << "this agent cannot provide " << absl::StrJoin(missing, ", ")
                 << ": " << support.explanation;
  } else if (!options.memory) {
    LOG(WARNING) << (options.docker_memory ? "tasks of type MESOS" : "tasks")
                 << " can use more memory than they ask for; start the "
                 << "agent with --isolation=cgroups/all to enforce limits";
  }
}

}  // namespace

void IsolationFlags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&isolation, "isolation",
            "What the agent enforces, separated by commas: cgroups/cpu, "
            "cgroups/mem, cgroups/pids, cgroups/all (these three), disk/du, "
            "namespaces/pid, namespaces/ipc, posix/rlimits, "
            "linux/capabilities, linux/nnp. 'auto' stands for disk/du and the "
            "cgroups isolators that work on this machine. The default only "
            "measures usage.")
      .Check(agent::CheckIsolatorList);
  AddCgroupFlags(this, flags);
  flags->Add(&no_new_privileges, "no_new_privileges",
             "Whether to add linux/nnp to --isolation, so that a task gains "
             "nothing from a setuid program.");
  flags->Add(&enforce_container_disk_quota, "enforce_container_disk_quota",
             "Whether a task fails when its sandbox outgrows its disk "
             "resource. Requires disk/du.");
  flags
      ->Add(&container_disk_watch_interval, "container_disk_watch_interval",
            "With disk/du, the pause between two measurements of a sandbox.")
      .Check(CheckIsolationInterval);
  flags->Add(&disallow_sharing_agent_pid_namespace,
             "disallow_sharing_agent_pid_namespace",
             "Whether a container that asks for the agent's pid namespace is "
             "refused.");
  flags
      ->Add(&effective_capabilities, "effective_capabilities",
            "With linux/capabilities, the capabilities of tasks that name "
            "none, as {\"capabilities\":[\"NET_RAW\"]}.")
      .Check(CheckCapabilities);
  flags
      ->Add(&bounding_capabilities, "bounding_capabilities",
            "With linux/capabilities, the capabilities that tasks may have at "
            "most, in the same form. Without it, --effective_capabilities.")
      .Check(CheckCapabilities);
  flags->Add(&docker_stop_timeout, "docker_stop_timeout",
             "Time between the stop signal and SIGKILL for a task of type "
             "DOCKER that has neither a kill policy nor the parameter "
             "stop-timeout. Zero stands for the 3 seconds that other tasks "
             "have. It does not apply to custom executors; see "
             "--executor_shutdown_grace_period.");
}

absl::StatusOr<prod::ContainerOptions> IsolationFlags::ToContainerOptions(
    const agent::AgentOptions& agent) const {
  ASSIGN_OR_RETURN(auto owner, prod::OwnerOfDirectory(agent.work_dir));
  prod::ContainerOptions options;
  options.supervisor = prod::FindSupervisor(agent.launcher_dir);
  options.owner = std::move(owner);
  if (launcher == "posix") return options;
  IsolationOptions wanted;
  RETURN_IF_ERROR(agent::ParseIsolation(
      isolation, {.cpu = true, .memory = true, .pids = true}, &wanted));
  options.cgroups = {.root = cgroups_root,
                     .need_limits = docker_containerizer || wanted.cpu ||
                                    wanted.memory || wanted.pids,
                     .reserve_for_host = reserve_for_host};
  return options;
}

absl::StatusOr<IsolationOptions> IsolationFlags::ToIsolationOptions(
    const io::IsolationSupport& support, bool has_cgroups) const {
  IsolationOptions options;
  absl::Status status = agent::ParseIsolation(isolation, support, &options);
  if (status.ok()) status = agent::CheckSupported(options, support);
  if (!status.ok()) return status;
  options.no_new_privileges |= no_new_privileges;
  options.cpu_quota = cgroups_enable_cfs;
  options.docker_cpu = docker_containerizer && support.cpu;
  options.docker_memory = docker_containerizer && support.memory;
  if (docker_stop_timeout > flags::Duration::zero()) {
    options.docker_stop_timeout = docker_stop_timeout;
  }
  options.pids_limit = cgroups_pids_limit;
  options.enforce_disk_quota = enforce_container_disk_quota;
  options.disk_watch_interval = container_disk_watch_interval;
  options.may_share_agent_pid_namespace = !disallow_sharing_agent_pid_namespace;
  for (const auto& [text, mask] :
       {std::pair(&effective_capabilities, &options.effective_capabilities),
        std::pair(&bounding_capabilities, &options.bounding_capabilities)}) {
    if (!text->has_value()) continue;
    ASSIGN_OR_RETURN(*mask, ParseCapabilities(**text));
  }
  RETURN_IF_ERROR(agent::CheckNeededIsolators(isolation, options));
  if ((options.effective_capabilities.value_or(0) &
       ~options.bounding_capabilities.value_or(UINT64_MAX)) != 0) {
    return absl::InvalidArgumentError(
        "--effective_capabilities must be among --bounding_capabilities");
  }
  if (launcher == "linux" && !has_cgroups) {
    return absl::FailedPreconditionError(
        absl::StrCat("--launcher=linux needs cgroups: ", support.explanation));
  }
  return options;
}

absl::StatusOr<IsolationOptions> IsolationFlags::Resolve(
    prod::ProcessContainers& backend) const {
  const io::IsolationSupport support = backend.Support();
  auto options = ToIsolationOptions(support, backend.has_cgroups());
  if (options.ok()) LogIsolation(*options, support, backend.has_cgroups());
  LOG_IF(WARNING, agent::ListsIsolator(isolation, "linux/seccomp"))
      << "linux/seccomp filters only containers that have an image; other "
      << "tasks run without a seccomp profile";
  return options;
}

}  // namespace quorate::options
