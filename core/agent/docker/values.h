// The names of core/launch_spec/values.h in the namespace `agent`.

#ifndef QUORATE_CORE_AGENT_DOCKER_VALUES_H_
#define QUORATE_CORE_AGENT_DOCKER_VALUES_H_

#include "core/launch_spec/values.h"

namespace quorate::agent {

using launch_spec::IsIpAddress;
using launch_spec::IsWord;
using launch_spec::ParseDockerSize;
using launch_spec::ParseSignal;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_DOCKER_VALUES_H_
