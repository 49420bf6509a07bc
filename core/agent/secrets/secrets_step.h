// The launch step that delivers secrets to a container.

#ifndef QUORATE_CORE_AGENT_SECRETS_SECRETS_STEP_H_
#define QUORATE_CORE_AGENT_SECRETS_SECRETS_STEP_H_

#include <memory>
#include <string>

#include "core/agent/containerizer/launch_step.h"
#include "io/environment.h"

namespace quorate::agent {

// Sets the container's SECRET variables, and turns the references in its
// ContainerInfo into values for the later steps. `secrets_dir` may be empty;
// references then fail.
std::unique_ptr<LaunchStep> NewSecretsStep(io::Environment& environment,
                                           std::string secrets_dir);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SECRETS_SECRETS_STEP_H_
