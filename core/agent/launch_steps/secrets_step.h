// The launch step that delivers secrets to a container.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_SECRETS_STEP_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_SECRETS_STEP_H_

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::agent {

struct SecretsOptions {
  // Both are as in AgentOptions, and may be empty.
  std::string secrets_dir;
  std::string held_secrets_dir = {};
  // Returns what the master has sent for this executor since the last call.
  // May be null.
  std::function<std::vector<wire::StoredSecret>(const std::string& framework_id,
                                                const std::string& executor_id)>
      take = nullptr;
  // Returns the container ids of the executors that have not ended. Recovery
  // keeps their secrets, since it may repeat a launch. May be null.
  std::function<std::set<std::string>()> executors = nullptr;
};

// Sets the container's SECRET variables, and turns the references in its
// ContainerInfo into values for the later steps. The stored secrets of an
// executor are for all of its containers, and are held until it ends.
std::unique_ptr<LaunchStep> NewSecretsStep(io::Environment& environment,
                                           SecretsOptions options);
std::unique_ptr<LaunchStep> NewSecretsStep(io::Environment& environment,
                                           std::string secrets_dir);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_SECRETS_STEP_H_
