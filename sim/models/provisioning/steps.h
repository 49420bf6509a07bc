// The agent's real launch steps for URIs, images, volumes and networks, on
// simulated backends.
//
//   Remote remote;
//   remote.images["docker.io/library/app:latest"] = {.layers = {"os", "app"}};
//   agent.ChangeFlags([&](agent::AgentOptions& flags) {
//     AddProvisioningSteps(agent, remote, {}, &flags);
//   });
//
// The backends register mounts, namespaces, addresses and runtime state with
// HostContainers::Hold. A container with an image runs its script on the host.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_STEPS_H_
#define QUORATE_SIM_MODELS_PROVISIONING_STEPS_H_

#include "core/agent/launch_steps/options.h"
#include "core/agent/state/options.h"
#include "sim/models/provisioning/remote.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// Accepts type DOCKER, and takes the directories from `agent`. `host` and
// `remote` outlive the agent.
void AddProvisioningSteps(Host& host, Remote& remote,
                          agent::ProvisioningOptions options,
                          agent::AgentOptions* agent);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_STEPS_H_
