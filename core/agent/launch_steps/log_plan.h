// Decides where the output of a container goes, from the agent's flags and the
// Docker parameters `log-driver` and `log-opt`.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_LOG_PLAN_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_LOG_PLAN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/launch_step.h"

namespace quorate::agent {

struct LogPlan {
  uint64_t max_bytes = 0;  // The size of one file; 0 turns rotation off.
  int max_files = 1;     // The files of one stream, including the current one.
  bool discard = false;  // The output is not kept.
  // The last arguments of `mesos-executor relay`, which name the log driver.
  std::vector<std::string> driver;
  // The address that gets the output unless the container names a log daemon or
  // the driver `none`. It is a valid syslog-address, or empty.
  std::string syslog = {};
};

// `defaults` has the agent's limits.
absl::StatusOr<LogPlan> PlanLogs(const ContainerConfig& config,
                                 LogPlan defaults);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_LOG_PLAN_H_
