// Derives what to start from what was asked for, before any step has run.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_INITIAL_LAUNCH_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_INITIAL_LAUNCH_H_

#include <string>

#include "core/agent/containerizer/isolation_options.h"
#include "core/agent/containerizer/launch_step.h"

namespace quorate::agent {

// "a.b" for "a.b.c"; empty for the id of an executor's container.
std::string ParentId(const std::string& id);

// "a.b" becomes {value: "b", parent: {value: "a"}}.
mesos::v1::ContainerID ToContainerId(const std::string& id);

// `parent` is null for an executor, and otherwise outlives the result.
Launch InitialLaunch(ContainerConfig config, const Launch* parent,
                     const IsolationOptions& options);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_INITIAL_LAUNCH_H_
