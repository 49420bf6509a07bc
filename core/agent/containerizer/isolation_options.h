// How the operator has configured containers. Free of protobuf, because
// options.h includes it.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_ISOLATION_OPTIONS_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_ISOLATION_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "io/environment.h"

namespace quorate::agent {

class LaunchStep;

// The environment outlives the step.
using LaunchStepFactory =
    std::function<std::unique_ptr<LaunchStep>(io::Environment&)>;

struct IsolationOptions {
  // The entries of --isolation.
  bool cpu = false;                // cgroups/cpu
  bool memory = false;             // cgroups/mem
  bool pids = false;               // cgroups/pids
  bool disk = false;               // disk/du
  bool pid_namespace = false;      // namespaces/pid
  bool ipc_namespace = false;      // namespaces/ipc
  bool rlimits = false;            // posix/rlimits
  bool capabilities = false;       // linux/capabilities
  bool no_new_privileges = false;  // linux/nnp

  // The cpus request is also a hard limit, unless the task names one.
  bool cpu_quota = false;
  uint64_t pids_limit = 32768;  // For each executor's container.
  bool enforce_disk_quota = false;
  io::Duration disk_watch_interval = std::chrono::seconds(15);
  bool may_share_agent_pid_namespace = true;
  // Bit masks, as in io::Capabilities. The first is the default for tasks that
  // name none; no task gets a capability outside the second.
  std::optional<uint64_t> effective_capabilities;
  std::optional<uint64_t> bounding_capabilities;

  // As cgroups/cpu and cgroups/mem, for tasks of type DOCKER only. Those have
  // their limits whatever --isolation says, if the machine can enforce them.
  bool docker_cpu = false;
  bool docker_memory = false;
  // The grace period of a task of type DOCKER that names none.
  std::optional<io::Duration> docker_stop_timeout;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_ISOLATION_OPTIONS_H_
