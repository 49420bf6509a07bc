// A launch step that slowly acquires and releases one resource of the host for
// each container, as the steps for images and networks do.

#ifndef QUORATE_SIM_CLUSTER_WORKLOADS_HOLDING_STEP_H_
#define QUORATE_SIM_CLUSTER_WORKLOADS_HOLDING_STEP_H_

#include <chrono>
#include <string>

#include "core/agent/containerizer/isolation_options.h"
#include "core/agent/containerizer/launch_step.h"

namespace quorate::sim {

class HostContainers;

struct HoldingStepOptions {
  agent::LaunchStep::Stage stage;
  std::string resource;  // For HostContainers::Hold.
  io::Duration duration = std::chrono::milliseconds(50);
  double failure = 0;     // The chance that Prepare fails, after acquiring it.
  bool overlaps = false;  // Whether it runs beside all earlier steps.
};

// `host` outlives the steps.
agent::LaunchStepFactory HoldingStep(HostContainers& host,
                                     HoldingStepOptions options);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_WORKLOADS_HOLDING_STEP_H_
