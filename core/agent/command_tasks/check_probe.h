// Runs the command of a check in a debug container, as `mesos exec` would.

#ifndef QUORATE_CORE_AGENT_COMMAND_TASKS_CHECK_PROBE_H_
#define QUORATE_CORE_AGENT_COMMAND_TASKS_CHECK_PROBE_H_

#include <memory>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/launch_steps/console.h"
#include "core/framework/executor/probe.h"
#include "io/environment.h"

namespace quorate::agent {

// All references outlive the probe's container. An error in `config` fails the
// probe. The result has the command's output if it failed, if `config` is
// `network_only`, or with `always_report_output`.
std::unique_ptr<executor::Probe> NewCheckProbe(
    io::Environment& environment, Containerizer& containerizer,
    Consoles& consoles, absl::StatusOr<ContainerConfig> config,
    executor::Probe::Done done, bool always_report_output = false);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_COMMAND_TASKS_CHECK_PROBE_H_
