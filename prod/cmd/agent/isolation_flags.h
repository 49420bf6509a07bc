// mesos-agent's flags for cgroups, namespaces and privileges.

#ifndef QUORATE_PROD_CMD_AGENT_ISOLATION_FLAGS_H_
#define QUORATE_PROD_CMD_AGENT_ISOLATION_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/agent/state/options.h"
#include "core/flags/flags.h"
#include "io/isolation.h"
#include "prod/containers/containers.h"

namespace quorate::options {

struct IsolationFlags {
  std::string isolation = "posix/cpu,posix/mem";
  std::optional<std::string> launcher;
  std::string cgroups_root = "mesos";
  bool cgroups_enable_cfs = false;
  uint64_t cgroups_pids_limit = agent::IsolationOptions().pids_limit;
  bool enforce_container_disk_quota = false;
  flags::Duration container_disk_watch_interval = std::chrono::seconds(15);
  bool disallow_sharing_agent_pid_namespace = false;
  std::optional<std::string> effective_capabilities;
  std::optional<std::string> bounding_capabilities;
  flags::Duration docker_stop_timeout{0};
  // Not a flag of its own: whether --containerizers includes docker.
  bool docker_containerizer = false;
  bool no_new_privileges = false;
  bool reserve_for_host = false;

  void AddTo(flags::FlagSet* flags);

  // For the container backend. The agent's work directory must exist.
  absl::StatusOr<prod::ContainerOptions> ToContainerOptions(
      const agent::AgentOptions& agent) const;

  // Resolves the isolator "auto" against `support`. Fails for flags that
  // contradict each other or the machine.
  absl::StatusOr<agent::IsolationOptions> ToIsolationOptions(
      const io::IsolationSupport& support, bool has_cgroups) const;

  // ToIsolationOptions for that backend. Logs what the agent enforces, and what
  // it cannot.
  absl::StatusOr<agent::IsolationOptions> Resolve(
      prod::ProcessContainers& backend) const;
};

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_AGENT_ISOLATION_FLAGS_H_
