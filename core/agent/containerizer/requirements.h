// Pure functions that decide whether a container can get what it asks for.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_REQUIREMENTS_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_REQUIREMENTS_H_

#include <set>

#include "absl/status/status.h"
#include "core/agent/containerizer/isolation_options.h"
#include "core/agent/containerizer/launch_step.h"

namespace quorate::agent {

// Refuses a config that uses a feature outside `provided`.
absl::Status CheckFeatures(const ContainerConfig& config,
                           const std::set<Feature>& provided);

// Refuses an unusable command, and limits, namespaces, rlimits or capabilities
// that the operator has not enabled or the machine cannot provide.
absl::Status CheckIsolation(const ContainerConfig& config,
                            const IsolationOptions& options,
                            const io::IsolationSupport& support);

// Refuses options that the machine cannot enforce. The message is for the
// operator.
absl::Status CheckSupported(const IsolationOptions& options,
                            const io::IsolationSupport& support);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_REQUIREMENTS_H_
