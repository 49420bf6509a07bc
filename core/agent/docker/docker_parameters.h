// The names of core/launch_spec/docker_parameters.h in the namespace `agent`.

#ifndef QUORATE_CORE_AGENT_DOCKER_DOCKER_PARAMETERS_H_
#define QUORATE_CORE_AGENT_DOCKER_DOCKER_PARAMETERS_H_

#include "core/agent/docker/log_parameters.h"
#include "core/launch_spec/docker_parameters.h"

namespace quorate::agent {

using launch_spec::AddDockerParameter;
using launch_spec::CapabilityName;
using launch_spec::DockerParameters;
using launch_spec::ParseDockerParameters;
using launch_spec::RlimitName;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_DOCKER_DOCKER_PARAMETERS_H_
